#include "http/message.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/host_port.h"

namespace swarm::http {
namespace {

template <class Map>
std::string_view FirstValue(const Map& all, std::string_view name) {
  const auto found = all.lower_bound(name);
  return found == all.end() || found->first != name ? std::string_view() : found->second;
}

std::optional<std::string> Decode(std::string_view text, bool plus_is_space) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += plus_is_space && text[i] == '+' ? ' ' : text[i];
      continue;
    }
    unsigned value = 0;
    if (i + 2 >= text.size()) return std::nullopt;
    const char* begin = text.data() + i + 1;
    if (std::from_chars(begin, begin + 2, value, 16).ptr != begin + 2) return std::nullopt;
    out += static_cast<char>(value);
    i += 2;
  }
  return out;
}

}  // namespace

std::string_view ServerRequest::Query(std::string_view name) const {
  return FirstValue(query, name);
}
std::string_view ServerRequest::Header(std::string_view name) const {
  return FirstValue(headers, name);
}

bool ReadTarget(std::string_view target, ServerRequest* out) {
  if (!target.starts_with('/')) return false;
  const std::size_t mark = target.find('?');
  const auto path = Decode(target.substr(0, mark), false);
  if (!path) return false;
  out->target = target;
  out->path = *path;
  std::string_view rest = mark == target.npos ? std::string_view() : target.substr(mark + 1);
  while (!rest.empty()) {
    const std::string_view item = rest.substr(0, rest.find('&'));
    rest.remove_prefix(std::min(item.size() + 1, rest.size()));
    if (item.empty()) continue;
    const std::size_t equals = std::min(item.find('='), item.size());
    const auto name = Decode(item.substr(0, equals), true);
    const auto value = Decode(item.substr(std::min(equals + 1, item.size())), true);
    if (!name || !value) return false;
    out->query.emplace(*name, *value);
  }
  return true;
}

bool IsLoopback(std::string_view address) {
  const std::string host = base::HostOf(address);
  return host == "localhost" || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == host.npos);
}

bool IsCrossSite(const ServerRequest& request) {
  const std::string_view site = request.Header("sec-fetch-site");
  if (!site.empty() && site != "same-origin" && site != "none") return true;
  const std::string_view origin = request.Header("origin");
  const std::size_t slashes = origin.find("//");
  return !origin.empty() &&
         (slashes == origin.npos || origin.substr(slashes + 2) != request.Header("host"));
}

}  // namespace swarm::http
