// Keeps the plugin's builds (its .so files) and settings that `plugin install` replaces. If the new
// build fails, the operator may have no other copy of them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include "machines/plugin_builds.h"

namespace swarm::ctl {

// Threading: [blocking].
class FormerPlugin {
 public:
  FormerPlugin(Invocation& run, std::string name)
      : run_(run), name_(std::move(name)), reader_(run) {}

  // Fetches the files that `changes` will replace. Call it before the machine gets `changes`.
  Status Read(const RemoteMachine& machine, const MachinePlugins& present,
              const FileChanges& changes);
  // Saves the fetched files on this machine. Returns a phrase that completes the hint "Install a
  // corrected build, or ..." with the command that undoes the installation.
  std::string SaveForUndo() const;

 private:
  Invocation& run_;
  const std::string name_;
  PluginBuilds reader_;
  std::map<std::string, const PluginBuild*> builds_;  // one for each CPU and release
  std::optional<std::string> settings_;
};

}  // namespace swarm::ctl
