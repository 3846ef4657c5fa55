// Converts to absl::string_view, which differs from std::string_view in Debian's build of Abseil.
#pragma once

#include <absl/strings/string_view.h>

#include <string_view>

namespace swarm::base {

inline absl::string_view AbslView(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace swarm::base
