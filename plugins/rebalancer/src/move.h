// Moves one task to another node: a new task is created there in the same slot, and takes over.
//
// With the update order start-first, the old task is stopped once the new task runs. Otherwise the
// new task first pulls its image and gets ready, and starts when the old task has stopped. If the
// move is disrupted, the slot keeps the more advanced task. A move is not stored: a new leader's
// orchestrator finds two tasks in one slot, and stops the less advanced task.
#pragma once

#include <string>
#include <vector>

#include "policy.h"
#include "swarm/runtime.h"
#include "swarm/store.h"

namespace swarm::rebalancer {

// Changes of desired states that are applied atomically.
struct Step {
  struct Raise {
    std::string task_id;
    pb::TaskState desired;
  };
  std::vector<Raise> raises;
  // If not empty, the ID of a service that the orchestrator must reconcile again.
  std::string reconcile_service_id;
  // If not empty, the step applies only while this task is live and has reached `if_state`.
  std::string if_task;
  pb::TaskState if_state = pb::NEW;

  bool empty() const { return raises.empty() && reconcile_service_id.empty(); }
  // Applies the step. Returns whether the condition on `if_task` held.
  Result<bool> Take(Transaction& tx) const;
};

// The state machine of one move. It reads the store, and returns the steps to write.
// Threading: one user at a time.
class Move {
 public:
  struct Tasks {
    std::string service_id;
    std::uint64_t slot = 0;
    std::string old_id;
    std::string new_id;
    std::string node_id;  // the new task's node
  };
  // `patience` is how long the new task may take to become ready to replace the old task.
  Move(Tasks tasks, Pace pace, SteadyTime now, Duration patience);

  // Returns the step to write now, which may be empty. After writing a step, call OnStepWritten
  // with the result of Step::Take before calling Next again.
  Step Next(const View& view, WallTime wall, SteadyTime now);
  void OnStepWritten(bool applied, SteadyTime now);

  const Tasks& tasks() const { return tasks_; }
  bool over() const { return phase_ == Phase::kOver; }
  // Returns whether the new node failed to take over. Valid once the move is over.
  bool failed() const { return failed_; }
  // Returns whether the old task is still serving, although it is about to be replaced.
  bool leaving() const { return phase_ == Phase::kArriving; }

 private:
  enum class Phase : unsigned char {
    kArriving,  // the new task gets ready while the old task serves
    kStopping,  // with stop-first, the old task is stopping
    kWatching,  // the new task has taken over the slot
    kGivenUp,   // the move was abandoned; the slot must be left with one task
    kOver,
  };

  Step Arrive(const View& view, WallTime wall, SteadyTime now);
  Step Stop(const View& view, SteadyTime now);
  Step Watch(const View& view, SteadyTime now);
  Step TidyUp(const View& view, SteadyTime now);
  Step Refill();
  void GiveUp(SteadyTime now, bool failed);

  const Tasks tasks_;
  const Pace pace_;
  const SteadyTime begun_;
  const Duration patience_;
  Phase phase_ = Phase::kArriving;
  Phase phase_after_step_ = Phase::kArriving;
  SteadyTime phase_end_;
  bool new_task_runs_ = false;
  bool failed_ = false;
};

// Returns the new task of a move, as the orchestrator would create it, but bound to `node_id`.
std::shared_ptr<Task> Successor(const pb::Service& service, const Task& old, std::string id,
                                std::string node_id, bool start_first, WallTime now);

}  // namespace swarm::rebalancer
