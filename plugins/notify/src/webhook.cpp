#include "webhook.h"

#include <algorithm>
#include <vector>

#include "base/ip_address.h"
#include "base/status_text.h"
#include "base/strings.h"
#include "http/url.h"
#include "text/json.h"

namespace swarm::notify {
namespace {

constexpr std::size_t kLongestError = 300;

// libcurl's errors name the host, which at some services is the secret part.
std::string WithoutHost(const std::string& error, const std::string& host) {
  std::vector<std::string> words = base::Split(error, ' ');
  for (std::string& word : words) {
    const std::vector<std::string> parts = base::SplitNonEmpty(word, "'\"()[],:");
    const bool names_host =
        std::ranges::any_of(parts,
                            [&](const auto& part) { return base::EqualsIgnoreCase(part, host); }) ||
        (host.find(':') != host.npos && word.find(host) != word.npos);
    if (names_host) word = "(host)";
  }
  return base::Join(words, " ");
}

const char* AdviceFor(int status) {
  if (status / 100 == 3) return ": redirects are not followed, so add the final URL";
  if (status == 400) return ": it must take JSON with a field text. Discord's URL needs /slack";
  if (status == 429) return ": it gets too many messages";
  return status / 100 == 4 ? ": check that the webhook exists, and that its URL is complete" : "";
}

}  // namespace

Status CheckUrl(std::string_view url) { return http::CheckUrl(url, "the receiver's URL"); }

http::Request WebhookRequest(const std::string& url, const std::string& text) {
  http::Request request{"POST", url, {{"Content-Type", "application/json"}}, "{\"text\":"};
  text::AppendString(text, request.body);
  request.body += "}";
  // libcurl would follow with a GET, whose success says nothing about the message.
  request.follow_redirects = false;
  const std::string host = http::ServerIn(url).host;
  const auto address = base::IpAddress::Parse(host);
  request.direct = host == "localhost" || (address && address->loopback());
  return request;
}

// The body of an answer is left out, because many servers quote the path in it.
std::string DeliveryError(std::string_view url, const Result<http::Reply>& reply) {
  if (!reply.ok()) {
    return "no answer: " +
           base::StatusText(WithoutHost(reply.status().message(), http::ServerIn(url).host),
                            kLongestError);
  }
  if (reply->status / 100 == 2) return {};
  return "HTTP status " + std::to_string(reply->status) + AdviceFor(reply->status);
}

}  // namespace swarm::notify
