// The types that Compose's YAML parser gives to scalars without quotes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace swarm::ctl::compose {

// Returns a number or a boolean as Compose prints it: "8" for 010, "1.1" for 1.10, "true" for True.
// Returns nothing for a text.
std::optional<std::string> ResolvePlain(std::string_view text);

// Reads true, yes, y, on and their opposites, in any case.
std::optional<bool> ParseBoolean(std::string_view text);

// Reads digits of the base with an optional sign.
std::optional<std::int64_t> ParseInteger(std::string_view text, int base = 10);

}  // namespace swarm::ctl::compose
