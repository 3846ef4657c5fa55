// Sizes and durations as users write them.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

namespace swarm::base {

// "512MB" has two meanings, and both must stay for compatibility. "512M" and "512MiB" always use
// powers of 1,024.
enum class SizeSyntax {
  kDocker,  // "MB" is 1,048,576 bytes, as in flags, Compose files and log options
  kConfig,  // "MB" is 1,000,000 bytes, as in the node's configuration
};

// Parses a non-negative number with an optional unit from "B" to "PiB", in any case. Returns whole
// bytes, or nothing if the text is not a size or the size is too large.
std::optional<std::int64_t> ParseSize(std::string_view text, SizeSyntax syntax);

enum class DurationSyntax {
  kGo,      // Go's time.ParseDuration: "-1.5h", "1h30m"
  kConfig,  // never negative, but also "2 minutes", "1e3ms" and units in any case
};

struct DurationError {
  enum class Kind { kInvalid, kMissingUnit, kUnknownUnit } kind = Kind::kInvalid;
  std::string_view unit;  // the unknown unit; points into the parsed text
};

// Parses a duration. gotext::ParseDuration accepts the same texts as kGo, but returns Go's error
// messages.
std::optional<std::chrono::nanoseconds> ParseDuration(std::string_view text, DurationSyntax syntax,
                                                      DurationError* error = nullptr);

}  // namespace swarm::base
