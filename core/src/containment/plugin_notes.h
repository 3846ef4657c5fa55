// What a node remembers of an optional plugin (a user's plugin that the node can run without), in
// two small files of its state folder.
// Threading: [any] [blocking].
#pragma once

#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/files.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::containment {

std::string NotesFolder(const std::string& state_dir);
// Returns the path of the crash file. Each crash adds a line with its time, in seconds since 1970.
std::string CrashFile(const std::string& state_dir, std::string_view plugin);
// Whether the last crash was within ten minutes before `now`.
bool HasJustCrashed(FileSystem& files, const std::string& crash_file, WallTime now);
// Whether the last two crashes were within an hour, and `plugin_file` has not been replaced since.
bool HasCrashedRepeatedly(FileSystem& files, const std::string& crash_file,
                          const std::string& plugin_file);

// Stores the facts that only a plugin's code can supply, but that the node needs while the plugin
// is down: the methods that it filters, and the name of its ranking.
class PluginNotes {
 public:
  PluginNotes(FileSystem& files, const std::string& state_dir, std::string_view plugin);

  std::set<std::string, std::less<>> Get(std::string_view kind) const;
  Status Set(std::string_view kind, const std::vector<std::string>& values);

 private:
  FileSystem& files_;
  const std::string folder_;
  const std::string file_;
  mutable std::mutex mutex_;
  std::set<std::string> lines_;  // each line has the form "KIND VALUE"
  bool is_saved_ = true;         // false after a failed write, so that the next Set writes again
};

}  // namespace swarm::containment
