// What the scheduler has decided about a task, and how it is written.
#pragma once

#include <string>
#include <vector>

#include "constraint/affinity.h"
#include "node_state.h"
#include "swarm/store.h"

namespace swarm::scheduler {

struct Decision {
  enum class Kind : unsigned char { kAssign, kExplain, kNeedsEnd, kShutDown };
  Kind kind = Kind::kAssign;
  TaskPtr task;                          // as it was decided on
  TaskPtr counted{};                     // kAssign: as it is counted on the node meanwhile
  NodePtr node{};                        // kAssign: as it was judged
  std::string text{};                    // status message, error (kExplain) or task ID (kNeedsEnd)
  std::vector<std::string> preferred{};  // kAssign: the nodes of the affinity that it had
  bool written = false;  // not when the task or the node is not what was decided on any more
};

// Writes it, if it still holds. `affinity` may be null.
Status Apply(Transaction& tx, Decision& decision, TaskTime now,
             const constraint::PlacementAffinity* affinity);

}  // namespace swarm::scheduler
