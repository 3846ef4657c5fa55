#include "request.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <chrono>
#include <limits>

#include "text/json.h"

namespace swarm::dockerapi {
namespace {

int HexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

// `plus`: whether it stands for a space, as in queries.
std::optional<std::string> Decode(std::string_view text, bool plus) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += plus && text[i] == '+' ? ' ' : text[i];
      continue;
    }
    const int high = i + 2 < text.size() ? HexDigit(text[i + 1]) : -1;
    const int low = high >= 0 ? HexDigit(text[i + 2]) : -1;
    if (low < 0) return std::nullopt;
    out += static_cast<char>(high * 16 + low);
    i += 2;
  }
  return out;
}

// Takes "/v1.43" from the front.
int TakeVersion(std::string_view* path) {
  constexpr std::string_view kBegin = "/v1.";
  if (!path->starts_with(kBegin)) return 0;
  int version = 0;
  const char* from = path->data() + kBegin.size();
  const char* end = path->data() + path->size();
  const auto [stop, error] = std::from_chars(from, end, version);
  if (error != std::errc() || (stop != end && *stop != '/')) return 0;
  path->remove_prefix(static_cast<std::size_t>(stop - path->data()));
  return version;
}

template <class Map>
std::string_view ValueIn(const Map& all, std::string_view name) {
  const auto found = all.lower_bound(name);
  return found == all.end() || found->first != name ? std::string_view() : found->second;
}

int HttpStatusOf(const Status& status) {
  if (status.message().starts_with("name conflicts with an existing object")) return 409;
  switch (status.code()) {
    case Code::kInvalidArgument:
    case Code::kFailedPrecondition:
    case Code::kOutOfRange:
      return 400;
    case Code::kUnauthenticated:
      return 401;
    case Code::kPermissionDenied:
      return 403;
    case Code::kNotFound:
      return 404;
    case Code::kAlreadyExists:
      return 409;
    case Code::kUnimplemented:
      return 501;
    case Code::kUnavailable:
      return 503;
    default:
      return 500;
  }
}

}  // namespace

std::string_view Request::Query(std::string_view name) const { return ValueIn(query, name); }

std::string_view Request::Header(std::string_view name) const { return ValueIn(headers, name); }

bool Request::Switch(std::string_view name) const {
  std::string word(Query(name));
  // Python's clients say False.
  for (char& c : word) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return !word.empty() && word != "0" && word != "no" && word != "false" && word != "none";
}

Result<std::optional<WallTime>> TimeOf(const Request& request, std::string_view name) {
  const std::string_view text = request.Query(name);
  if (text.empty() || text == "0") return std::optional<WallTime>();
  const Status wrong(Code::kInvalidArgument,
                     "invalid " + std::string(name) + " '" + std::string(text) +
                         "': it is written in seconds since 1970, as 1760000000.5");
  std::int64_t seconds = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, seconds);
  // What a time has room for.
  constexpr std::int64_t kMost = std::numeric_limits<std::int64_t>::max() / 1'000'000'000 - 1;
  if (error != std::errc() || seconds > kMost || seconds < -kMost) return wrong;
  if (stop != end && *stop != '.') return wrong;
  std::int64_t nanos = 0;
  std::int64_t unit = 100'000'000;
  for (const char* digit = stop == end ? end : stop + 1; digit != end; ++digit, unit /= 10) {
    if (*digit < '0' || *digit > '9') return wrong;
    nanos += (*digit - '0') * unit;
  }
  return std::optional(WallTime(std::chrono::seconds(seconds) + std::chrono::nanoseconds(nanos)));
}

bool ReadTarget(std::string_view target, Request* out) {
  const std::size_t question = target.find('?');
  std::string_view path = target.substr(0, question);
  out->version = TakeVersion(&path);
  if (!path.starts_with('/')) return false;
  auto decoded = Decode(path, false);
  if (!decoded) return false;
  out->path = *std::move(decoded);
  if (question == target.npos) return true;
  std::string_view rest = target.substr(question + 1);
  while (!rest.empty()) {
    const std::string_view pair = rest.substr(0, rest.find('&'));
    rest.remove_prefix(std::min(rest.size(), pair.size() + 1));
    if (pair.empty()) continue;
    const std::size_t equal = pair.find('=');
    auto name = Decode(pair.substr(0, equal), true);
    auto value = Decode(equal == pair.npos ? "" : pair.substr(equal + 1), true);
    if (!name || !value) return false;
    out->query.emplace(*std::move(name), *std::move(value));
  }
  return true;
}

Answer ErrorAnswer(const Status& status) {
  Answer out;
  out.status = HttpStatusOf(status);
  out.body = "{\"message\":";
  text::AppendString(status.message(), out.body);
  out.body += "}\n";
  return out;
}

}  // namespace swarm::dockerapi
