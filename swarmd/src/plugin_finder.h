// Which file a plugin's name stands for. The user's folders come before those of the shipped
// plugins, so a plugin that a later release adds never takes the place of a user's.
// Threading: one user at a time.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "host/registry.h"

namespace swarm::daemon {

// Where `swarmctl plugin install` puts the builds that fit this program. It is a user's folder.
std::string OwnBuildsFolder();

// In all functions, `configured` is the value of plugins.path.
class PluginFinder {
 public:
  using Folders = std::vector<std::string>;

  // `from_flags`: the folders of --plugin-path.
  explicit PluginFinder(Folders from_flags);

  // All folders, in the order in which they are searched.
  Folders Path(const Folders& configured) const;
  // A user's file that is refused is an error, also if a shipped plugin has its name.
  Result<const PluginDescriptor*> Find(std::string_view name, const Folders& configured);

  // The file of a plugin that Find has taken from one of the user's folders, or "".
  std::string UsersFile(std::string_view name) const;

  // A sentence for each former name that Find has taken for its successor.
  const std::set<std::string>& notes() const { return notes_; }
  // A sentence for each file that Find has passed over, and for each folder that gives no plugin.
  std::vector<std::string> Warnings(const Folders& configured) const;

  host::PluginRegistry& registry() { return registry_; }

 private:
  Folders UserFolders(const Folders& configured) const;

  const Folders from_flags_;
  const Folders shipped_;
  std::set<std::string> notes_;
  std::map<std::string, std::string, std::less<>> users_files_;  // by the name of the plugin
  std::vector<std::string> hidden_;                              // sentences
  host::PluginRegistry registry_;
};

}  // namespace swarm::daemon
