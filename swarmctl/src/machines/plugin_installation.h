// Installs the user's plugins on the cluster's machines, and removes them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>
#include "machines/plugin_builds.h"
#include "machines/remote_machine.h"

namespace swarm::ctl {

// Adds the files that the machine lacks to `changes`. `builds` are the .so files of one plugin, for
// different CPUs and releases; of two builds for the same path, the later wins. Without `settings`,
// the plugin keeps its current settings.
Status PlanInstallation(const MachineFacts& machine, MachinePlugins& present,
                        const std::string& name, const std::vector<const PluginBuild*>& builds,
                        const std::optional<std::string>& settings, FileChanges* changes);

// Compares the settings that a plugin would have after an installation without --settings. Any
// manager can lead, so all managers must agree. A worker may keep settings of its own, but must not
// get the defaults by accident.
class SettingsComparison {
 public:
  void Add(const pb::Node& node, const MachinePlugin& plugin);
  Status Check(const std::string& name) const;

 private:
  std::map<std::string, std::vector<std::string>> nodes_;  // names, by settings
  // False if all nodes have the settings in swarmd.yaml, where --settings cannot change them.
  bool accepts_flag_ = false;
};

// Copies the leader's plugins to a machine that `node add` is about to join. If that is not
// possible, a manager must not join, and a worker gets a warning. `password` is for sudo.
Status BringPlugins(Invocation& run, RemoteMachine& machine, const std::string& password);

}  // namespace swarm::ctl
