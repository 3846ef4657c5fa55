// Determines from a file's bytes which plugin it is, and which release and CPU it fits. No code of
// the plugin runs, so this works for the builds of any release.
#pragma once

#include <map>
#include <string>
#include <vector>
#include "machines/machine_plugins.h"

namespace swarm::ctl {

struct PluginBuild {
  bool Fits(const RemoteMachine& machine, const std::string& release_folder) const {
    return architecture == machine.facts().architecture && folder == release_folder;
  }

  std::string name;
  std::string architecture;
  std::string folder;  // the folder on a node; the same for all builds that a release accepts
  std::string path;    // the file in that folder
  std::string origin;  // where the file came from, for messages
  std::string bytes;
  std::string digest;
};

// Owns the builds, and reads each only once. Threading: [blocking].
class PluginBuilds {
 public:
  explicit PluginBuilds(Invocation& run) : run_(run) {}

  // Reads local files. Two files for the same plugin, release and CPU are an error.
  Result<std::vector<const PluginBuild*>> ReadFiles(const std::vector<std::string>& paths);
  // Reads a build from another machine. Returns null if the file is not a plugin.
  Result<const PluginBuild*> Fetch(const RemoteMachine& machine, const RemoteFile& file);
  // Returns the PluginBuild::folder that a build must have to fit this release.
  Result<std::string> FolderOfRelease(const ReleaseFiles& files);

 private:
  Result<const PluginBuild*> Add(std::string bytes, const std::string& origin);

  Invocation& run_;
  std::map<std::string, PluginBuild> by_digest_;
  // The folder for builds that each release uses, by the path of the release's file.
  std::map<std::string, std::string> folders_;
};

}  // namespace swarm::ctl
