// In Debian's build of Abseil, absl::string_view is not std::string_view.
#pragma once

#include <absl/strings/string_view.h>

#include <string_view>

namespace swarm::base {

inline absl::string_view AbslView(std::string_view text) { return {text.data(), text.size()}; }

}  // namespace swarm::base
