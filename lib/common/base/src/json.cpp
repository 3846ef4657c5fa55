#include "base/json.h"

namespace swarm::base {
namespace {

// The parser quotes the token at which it stopped, which may be as long as the input.
constexpr std::size_t kMaxErrorLength = 300;
// Limits memory use: the three bytes `{},` take up to a hundred bytes once they are parsed.
constexpr std::size_t kMaxValues = 4'000'000;

// Returns which limit the text exceeds, or "".
std::string ExceededLimit(std::string_view text) {
  int depth = 0;
  std::size_t values = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size() && depth >= 0; ++i) {
    const char c = text[i];
    if (c == '"') in_string = !in_string;
    if (in_string && c == '\\') ++i;
    if (in_string) continue;
    const bool opens = c == '[' || c == '{';
    depth += opens - (c == ']' || c == '}');
    if (depth > kMaxJsonDepth) {
      return "it is nested deeper than " + std::to_string(kMaxJsonDepth) + " levels";
    }
    if ((opens || c == ',') && ++values > kMaxValues) {
      return "it has more than " + std::to_string(kMaxValues) + " values";
    }
  }
  return "";
}

nlohmann::json Refuse(std::string_view why, std::string* error) {
  if (error != nullptr) *error = why.substr(0, kMaxErrorLength);
  return nlohmann::json::value_t::discarded;
}

}  // namespace

nlohmann::json ParseJson(std::string_view text, std::string* error) {
  if (const std::string why = ExceededLimit(text); !why.empty()) return Refuse(why, error);
  try {
    // Allow exceptions only if the caller wants the reason. They are slow, and many callers parse a
    // text that is usually empty.
    return nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/error != nullptr);
  } catch (const nlohmann::json::exception& exception) {
    // The text begins with the name of the exception's class, in brackets.
    const std::string_view what = exception.what();
    const std::size_t end = what.find("] ");
    return Refuse(end == std::string_view::npos ? what : what.substr(end + 2), error);
  }
}

std::string WriteJson(const nlohmann::json& value, int indent) {
  return value.dump(indent, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace swarm::base
