// How the built-in configuration (StandardSet) completes a file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/check.h"
#include "config/config.h"
#include "config/tree.h"
#include "swarm/export.h"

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
Node BuiltInPlugins(const StandardSet& standard);

// Adds the sections of plugins that the file leaves out. Replaces `use: defaults` with the built-in
// entries, except for plugins that the list already names. All added nodes have `if_known` set, so
// a setting that the plugin does not know is no error.
void AddBuiltIn(Node& root, const StandardSet& standard, Errors& errors);

// Replaces `use: auto` with the executor of the flag --executor, or else with the result of
// `choose`. That executor becomes the default unless the list marks another. Returns the overrides
// that remain to be applied.
std::vector<Override> ResolveAuto(Node& root, std::vector<Override> overrides,
                                  const ChooseExecutor& choose, bool unversioned, Errors& errors);

// Returns the list `plugins.SECTION`, or null if it is missing or is not a list.
SWARM_EXPORT Node* PluginList(Node& root, std::string_view section);
SWARM_EXPORT bool EntryUses(const Node& item, std::string_view name);
// Sets a key of a plugin's entry. It is no error if the plugin does not know the key.
SWARM_EXPORT void SetEntryKey(Node& item, const std::string& key, const std::string& text);

}  // namespace swarm::config
