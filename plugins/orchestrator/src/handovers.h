// Keeps a slot's old task until its successor can start (slots/handover.h). Each step follows
// from the store alone, so a new leader continues where the previous leader stopped.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <unordered_map>

#include "swarm/component.h"
#include "task_rules.h"
#include "task_writes.h"

namespace swarm::orchestrator {

// Whether the task is on a drained node, and may serve there until it has a successor.
bool IsDraining(const Task& task, const Reader& reader);

// Threading: [loop].
class Handovers {
 public:
  // Callbacks for the work that other components do when a handover ends.
  struct Callbacks {
    // Starts the held successor (desired state READY) once its predecessor has stopped.
    Function<void(const Task& next, const TaskPtr& old)> start_after;
    // Replaces a task on a drained node that has lost its successor.
    Function<void(const Task& old)> replace;
    // Called if a drained node became active again after the successor had started. One of the two
    // tasks is then surplus.
    Function<void(const std::string& service_id)> reconcile;
  };

  Handovers(ComponentContext& context, TaskWrites& writes, Callbacks callbacks)
      : context_(context), writes_(writes), callbacks_(std::move(callbacks)) {}

  // Drives the handover until `next_id` has replaced `old`, or is given up.
  void Follow(const std::string& next_id, const TaskPtr& old);
  void OnTask(const Task& task) { ReviewAll(task.id); }
  void OnNode(const pb::Node& node);

 private:
  struct Followed {
    TaskPtr old;
    bool drain = false;  // the old task's node was drained at some time
    std::unique_ptr<Timer> retry;
  };

  void ReviewAll(const std::string& object_id);
  void Review(const std::string& next_id);
  void Write(const Task& next);
  void Forget(const std::string& next_id);

  ComponentContext& context_;
  TaskWrites& writes_;
  Callbacks callbacks_;
  std::unordered_map<std::string, Followed> followed_;  // by the successor's task ID
  // Successors, indexed by their own ID, their predecessor's ID, and the IDs of both tasks' nodes.
  std::unordered_map<std::string, std::set<std::string>> successors_by_object_;
};

}  // namespace swarm::orchestrator
