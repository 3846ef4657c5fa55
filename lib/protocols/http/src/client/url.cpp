#include "http/url.h"

#include <algorithm>
#include <vector>

#include "base/ip_address.h"
#include "base/strings.h"

namespace swarm::http {

base::HostPort ServerIn(std::string_view url) {
  if (const std::size_t scheme = url.find("://"); scheme != url.npos) url.remove_prefix(scheme + 3);
  url = url.substr(0, url.find_first_of("/?#"));
  return base::HostPort::Split(url.substr(url.rfind('@') + 1));
}

Status CheckUrl(std::string_view url, const std::string& subject) {
  constexpr std::size_t kLongestUrl = 2048;
  const auto invalid = [](const std::string& why) { return Status(Code::kInvalidArgument, why); };
  if (!url.starts_with("https://") && !url.starts_with("http://")) {
    return invalid(subject + " must begin with https:// or http://");
  }
  if (url.size() > kLongestUrl) return invalid(subject + " has more than 2048 characters");
  if (!std::ranges::all_of(url, [](char c) { return c > ' ' && c <= '~'; })) {
    return invalid(subject +
                   " has a space, a line break or a character that is not ASCII\nhint: give one "
                   "URL, and write such characters as %20 and the like");
  }
  const base::HostPort server = ServerIn(url);
  if (server.host.empty()) return invalid(subject + " names no host");
  if (!server.port.empty() && server.port_number().value_or(0) == 0) {
    return invalid("the port in " + subject + " must be a number from 1 to 65535");
  }
  return Status::Ok();
}

bool IsLoopbackUrl(std::string_view url) {
  const std::string host = ServerIn(url).host;
  const auto address = base::IpAddress::Parse(host);
  return host == "localhost" || (address && address->loopback());
}

std::string WithoutHost(const std::string& error, std::string_view url) {
  const std::string host = ServerIn(url).host;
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

}  // namespace swarm::http
