// Installs the user's plugins on the cluster's machines, and removes them.
#pragma once

#include <string>
#include "machines/remote_machine.h"

namespace swarm::ctl {

// Copies the leader's plugins to a machine that `node add` is about to join. If that is not
// possible, a manager must not join, and a worker gets a warning. `password` is for sudo.
Status BringPlugins(Invocation& run, RemoteMachine& machine, const std::string& password);

}  // namespace swarm::ctl
