// Ends tasks that their node may not or cannot run any more, because it has changed: it lost a
// label or its role, or has less CPU, memory or generic resources than its tasks reserve. They are
// REJECTED, as if the node itself had done it, so that the restart policy decides what follows.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "swarm/component.h"
#include "task_rules.h"

namespace swarm::orchestrator {

// Threading: [loop].
class Enforcer {
 public:
  explicit Enforcer(ComponentContext& context);
  ~Enforcer();
  // For a new leader: each task of the view, in the order of the ids; then the end of them.
  void OnScanned(const TaskPtr& task, const View& view);
  void AfterScan();
  void OnNode(const Event& event, const View& view);

 private:
  class Inspection;
  void Reject(const Inspection& inspection);
  void Check(const NodePtr& node, const View& view);
  void Reject(const pb::Node& node, const std::vector<TaskPtr>& tasks);

  ComponentContext& context_;
  std::unique_ptr<Inspection> scan_;
};

}  // namespace swarm::orchestrator
