// Compares a machine that is about to join with the nodes that the cluster has.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "machines/remote_machine.h"

namespace swarm::ctl {

struct Newcomer {
  std::string name;                // the name of the new node
  std::vector<pb::Node> replaces;  // dead nodes with the machine's address or name
};

// Chooses the new node's name and the dead nodes that it replaces, without changing anything.
// Refuses a machine that would replace a node that is alive or may return. `reserved` has the names
// of the machines that the same command adds earlier.
Result<Newcomer> PlanNewcomer(Invocation& run, const RemoteMachine& machine,
                              const std::vector<std::string>& reserved);

// Says what the replacement means for the dead node's data, then demotes and removes that node.
Status ReplaceNode(Invocation& run, const RemoteMachine& machine, const pb::Node& dead);

}  // namespace swarm::ctl
