// The built-in configuration, and how it completes a file.
#pragma once

#include <string_view>
#include <vector>

#include "config/check.h"
#include "config/config.h"
#include "config/tree.h"

namespace swarm::config {

// The file name that the source position (Place) of a built-in entry has.
inline constexpr const char* kBuiltInName = "built-in configuration";
// `use: defaults` in a list of plugins stands for the built-in entries of that list.
inline constexpr std::string_view kDefaults = "defaults";
// The name by which a section says that it wants no plugin.
inline constexpr std::string_view kNone = "none";

// `use: auto` in the list of executors stands for the executor that suits the machine.
inline constexpr std::string_view kAuto = "auto";

// Returns the section `plugins` of the built-in configuration.
Node BuiltInPlugins();

// Adds the sections of plugins that the file leaves out. Replaces `use: defaults` with the built-in
// entries, except for plugins that the list already names. All added nodes have `if_known` set, so
// a setting that the plugin does not know is no error.
void AddBuiltIn(Node& root, Errors& errors);

// Replaces `use: auto` with the executor of the flag --executor, or else with the result of
// `choose`. That executor becomes the default unless the list marks another. Returns the overrides
// that remain to be applied.
std::vector<Override> ResolveAuto(Node& root, std::vector<Override> overrides,
                                  const ChooseExecutor& choose, bool unversioned, Errors& errors);

// Adds the component `images` if the executor `oci`, which cannot work without it, is configured.
void AddImagesForOci(Node& root);

// If the setting `engine` of `dockerapi` is `auto` or missing, sets it to the engine of the
// executor `docker`, provided that this engine has a unix socket.
void ShareEngineWithDockerApi(Node& root);

}  // namespace swarm::config
