// The built-in configuration, and how it completes a file.
#pragma once

#include <string_view>
#include <vector>

#include "config/check.h"
#include "config/config.h"
#include "config/tree.h"

namespace swarm::config {

// `use: defaults` in a list of plugins stands for the built-in entries of that list.
inline constexpr std::string_view kDefaults = "defaults";
// The name by which a section says that it wants no plugin.
inline constexpr std::string_view kNone = "none";

// `use: auto` in the list of executors stands for the one that suits the machine.
inline constexpr std::string_view kAuto = "auto";

// The value of the key `version`; 1 without it.
int ReadVersion(const Node& root, Errors& errors);

// The section `plugins` of the built-in configuration.
Node BuiltInPlugins(int version);

// Adds the sections of plugins that the file leaves out, and puts the built-in entries in place of
// `use: defaults`, except for those that the list names itself. All that it adds has `if_known`.
void AddBuiltIn(Node& root, int version, Errors& errors);

// Replaces `use: auto` with the executor of the flag --executor, or else with the one from
// `choose`. It is the default unless the list marks another. Returns the overrides that remain to
// be applied.
std::vector<Override> ResolveAuto(Node& root, std::vector<Override> overrides,
                                  const ChooseExecutor& choose, Errors& errors);

// Adds the component `images` if the executor `oci`, which cannot work without it, is configured.
void AddImagesForOci(Node& root);

// Gives `dockerapi` the engine of the executor `docker`, if that has a unix socket and the setting
// `engine` of dockerapi is `auto` or missing. This is for version 2.
void ShareEngineWithDockerApi(Node& root);

}  // namespace swarm::config
