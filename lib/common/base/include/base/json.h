// Reads and writes JSON text. The parser and the serializer are templates that take seconds to
// compile, so only these functions instantiate them.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace swarm::base {

// Copying, comparing and writing a value recurse, so text that is nested deeper than this is
// refused.
inline constexpr int kMaxJsonDepth = 64;

// Never throws. If the text is not JSON or is nested too deeply, the result's `is_discarded()` is
// true, and `error`, if given, says why.
nlohmann::json ParseJson(std::string_view text, std::string* error = nullptr);

// Never throws: invalid UTF-8 becomes U+FFFD. Without `indent` the text is one line.
std::string WriteJson(const nlohmann::json& value, int indent = -1);

}  // namespace swarm::base
