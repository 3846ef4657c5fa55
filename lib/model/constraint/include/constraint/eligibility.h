// Which nodes may run the tasks of a service, for components that choose nodes before the scheduler
// does.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "swarm/store.h"

namespace swarm::constraint {

// Construct it once for a service, then query it for each node.
class Eligibility {
 public:
  Eligibility(const pb::Service& service, const Reader& reader);
  // Whether the node satisfies the service's constraints.
  bool Allows(const pb::Node& node) const { return Match(constraints_, node); }
  // Whether the service's executor is available on the node, and the node can join its networks. If
  // not, a task there would never start, and would block whatever waits for the service.
  bool CanRun(const pb::Node& node) const;

 private:
  ExecutorNeed executor_;
  std::vector<Constraint> constraints_;
  std::set<std::string> drivers_;  // the drivers of the networks that the service's tasks join
};

}  // namespace swarm::constraint
