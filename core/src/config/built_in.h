// The built-in configuration, and how it completes a file.
#pragma once

#include <string_view>

#include "config/check.h"
#include "config/tree.h"

namespace swarm::config {

// `use: defaults` in a list of plugins stands for the built-in entries of that list.
inline constexpr std::string_view kDefaults = "defaults";
// The name by which a section says that it wants no plugin.
inline constexpr std::string_view kNone = "none";

// Adds the sections of plugins that the file leaves out, and puts the built-in entries in place of
// `use: defaults`, except for those that the list names itself.
void AddBuiltIn(Node& root, Errors& errors);

}  // namespace swarm::config
