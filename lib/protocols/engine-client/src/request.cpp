// The parts of a request as text.
#include <charconv>

#include "base/json.h"
#include "engine_client/client.h"

namespace swarm::engine {
std::string ApiVersion::ToString() const {
  return std::to_string(major) + "." + std::to_string(minor);
}

std::optional<ApiVersion> ApiVersion::Parse(std::string_view text) {
  ApiVersion version;
  const char* end = text.data() + text.size();
  const auto first = std::from_chars(text.data(), end, version.major);
  if (first.ec != std::errc() || first.ptr == end || *first.ptr != '.') return std::nullopt;
  const auto second = std::from_chars(first.ptr + 1, end, version.minor);
  if (second.ec != std::errc() || second.ptr != end) return std::nullopt;
  if (version.major < 0 || version.minor < 0) return std::nullopt;
  return version;
}

Request Request::PostJson(std::string path, const nlohmann::json& body) {
  Request request = Make("POST", std::move(path));
  // What is not UTF-8 becomes U+FFFD; the engine refuses it with the field's name.
  request.body = base::WriteJson(body);
  return request;
}

std::string Filters(const std::vector<std::pair<std::string, std::vector<std::string>>>& filters) {
  nlohmann::json out = nlohmann::json::object();
  for (const auto& [name, values] : filters) {
    for (const std::string& value : values) out[name][value] = true;
  }
  return base::WriteJson(out);
}

}  // namespace swarm::engine
