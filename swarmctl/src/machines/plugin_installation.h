// Installs the user's plugins on the cluster's machines, and removes them.
#pragma once

#include <map>
#include <string>
#include <vector>
#include "machines/machine_plugins.h"
#include "machines/remote_machine.h"

namespace swarm::ctl {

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
