// Which nodes may run a service that runs on every node.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "task_rules.h"

namespace swarm::orchestrator {

inline bool IsPaused(const pb::Node& node) {
  return node.spec().availability() == pb::NodeSpec::PAUSE;
}

// Read once for a service, then asked about each node.
class Eligibility {
 public:
  Eligibility(const pb::Service& service, const pb::Cluster* cluster, const View& view);
  // The service's constraints.
  bool Allows(const pb::Node& node) const { return constraint::Match(constraints_, node); }
  // Whether the node has the service's executor and can join its networks. If not, a task there
  // would wait for good, and with it everyone who waits for the service.
  bool CanRun(const pb::Node& node) const;

 private:
  constraint::ExecutorNeed executor_;
  std::vector<constraint::Constraint> constraints_;
  std::set<std::string> drivers_;  // of the networks that the service's tasks join
};

}  // namespace swarm::orchestrator
