// Compares a machine that is about to join with the nodes that the cluster has.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "machines/remote_machine.h"

namespace swarm::ctl {

struct Newcomer {
  std::string name;                // of its node
  std::vector<pb::Node> replaces;  // dead nodes with its address or its name
};

// Changes nothing. Refuses a machine that would take the place of a node that lives or may return.
// `reserved` has the names of the machines that the same command adds before this one.
Result<Newcomer> PlanNewcomer(Invocation& run, const RemoteMachine& machine,
                              const std::vector<std::string>& reserved);

// Says what the replacement means for the dead node's data, then demotes and removes that node.
Status ReplaceNode(Invocation& run, const RemoteMachine& machine, const pb::Node& dead);

}  // namespace swarm::ctl
