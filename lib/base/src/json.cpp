#include "base/json.h"

namespace swarm::base {
namespace {

// The parser quotes the token at which it stopped, which may be as long as the input.
constexpr std::size_t kMaxErrorLength = 300;

bool IsTooDeep(std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size() && depth >= 0 && depth <= kMaxJsonDepth; ++i) {
    const char c = text[i];
    if (c == '"') in_string = !in_string;
    if (in_string && c == '\\') ++i;
    if (!in_string) depth += (c == '[' || c == '{') - (c == ']' || c == '}');
  }
  return depth > kMaxJsonDepth;
}

nlohmann::json Refuse(std::string_view why, std::string* error) {
  if (error != nullptr) *error = why.substr(0, kMaxErrorLength);
  return nlohmann::json::value_t::discarded;
}

}  // namespace

nlohmann::json ParseJson(std::string_view text, std::string* error) {
  if (IsTooDeep(text)) {
    return Refuse("it is nested deeper than " + std::to_string(kMaxJsonDepth) + " levels", error);
  }
  try {
    return nlohmann::json::parse(text);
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
