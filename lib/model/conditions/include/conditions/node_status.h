// What the leader says in a node's status. It is encoded like a task's reason: see task_status.h.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "swarm/task.h"

namespace swarm::conditions {

enum class NodeReason : std::uint8_t {
  kOther,
  kSilent,  // it is down, but its tasks may still run
  // The same, if most nodes became unreachable at once. The leader's own link may be at fault.
  kMassLoss,
  kReturned,  // it is back after a mass loss, and waits for the other nodes
  kAwaitedAfterRestore,
  kMissedMove,  // it knows only a former address of the manager
};

// Returns the message of a status with this reason. Only kSilent and kMassLoss take a `cause`,
// which says why the node is down.
std::string TextOf(NodeReason reason, std::string_view cause = {});
NodeReason ReasonOfNode(const pb::Node& node);
// Also true if kMissedMove is the cause of another reason.
bool HasMissedMove(const pb::Node& node);

// A clone is a second machine with the identity of an existing node. The agent of a refused clone
// reports this as the ID of its last session, even after a restart. So the dispatcher recognises
// the clone even while the original machine is disconnected.
std::string RefusedCloneSession();

}  // namespace swarm::conditions
