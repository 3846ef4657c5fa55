#include "webhook.h"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include "kit/text.h"

namespace swarm::notify {
namespace {

constexpr std::size_t kLongestError = 300;

const char* AdviceFor(int status) {
  if (status / 100 == 3) return ": redirects are not followed, so add the final URL";
  if (status == 400) return ": it must accept JSON with the field text. Discord's URL needs /slack";
  if (status == 429) return ": the webhook's rate limit is reached";
  return status / 100 == 4 ? ": check that the webhook exists, and that its URL is complete" : "";
}

}  // namespace

Status CheckUrl(std::string_view url) { return http::CheckUrl(url, "the webhook's URL"); }

http::Request WebhookRequest(const std::string& url, const std::string& text) {
  http::Request request{"POST", url, {{"Content-Type", "application/json"}}, ""};
  google::protobuf::Struct body;
  (*body.mutable_fields())["text"].set_string_value(text);
  // Serializing a string cannot fail.
  (void)google::protobuf::util::MessageToJsonString(body, &request.body);
  // libcurl would follow a redirect with a GET, whose success says nothing about the message.
  request.follow_redirects = false;
  request.direct = http::IsLoopbackUrl(url);
  return request;
}

// The error text omits the response's body, because many servers quote the URL's secret path there.
std::string DeliveryError(std::string_view url, const Result<http::Reply>& reply) {
  if (!reply.ok()) {
    return "no answer: " +
           kit::PrintableLine(http::WithoutHost(reply.status().message(), url), kLongestError);
  }
  if (reply->status / 100 == 2) return {};
  return "HTTP status " + std::to_string(reply->status) + AdviceFor(reply->status);
}

}  // namespace swarm::notify
