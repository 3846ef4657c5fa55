// Finds the file for a plugin's name. The user's folders are searched before those of the shipped
// plugins, so a plugin that a later release adds never replaces a user's plugin.
// Threading: one user at a time.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "host/registry.h"

namespace swarm::daemon {

// Returns the folder where `swarmctl plugin install` puts the plugins that were built for this
// program's ABI and toolchain. It counts as a user's folder.
std::string OwnBuildsFolder();

// In all functions, `configured` is the value of plugins.path.
class PluginFinder {
 public:
  using Folders = std::vector<std::string>;

  // `from_flags`: the folders of --plugin-path.
  explicit PluginFinder(Folders from_flags);

  // All folders, in the order in which they are searched.
  Folders Path(const Folders& configured) const;
  // If a user's file is refused, that is an error even if a shipped plugin has the same name.
  Result<const PluginDescriptor*> Find(std::string_view name, const Folders& configured);

  // Returns the plugin's file if Find took it from one of the user's folders, or else "".
  std::string UsersFile(std::string_view name) const;

  // Returns a message for each former plugin name that Find has mapped to its successor.
  const std::set<std::string>& notes() const { return notes_; }
  // Returns a message for each file that Find has skipped, and for each folder without a plugin.
  std::vector<std::string> Warnings(const Folders& configured) const;

  host::PluginRegistry& registry() { return registry_; }

 private:
  Folders UserFolders(const Folders& configured) const;

  const Folders from_flags_;
  const Folders shipped_;
  std::set<std::string> notes_;
  // The files of users' plugins, by the plugin's name.
  std::map<std::string, std::string, std::less<>> users_files_;
  std::vector<std::string> hidden_;  // messages about skipped files
  host::PluginRegistry registry_;
};

}  // namespace swarm::daemon
