// Lets a task start only after the earlier tasks of its slot have ended on this node. The managers
// cannot ensure that, because they consider the tasks of an unreachable node ended.
// Threading: [loop].
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "task_step.h"

namespace swarm::agent {

class SlotOrder final : public TaskStep {
 public:
  void Add(const pb::Task& task, const Circumstances& circumstances) override;
  Status Check(const std::string& task_id, bool starts) override;
  // Before this call, the task's successor may run beside it, as with the update order start-first.
  void SetStopping(const std::string& task_id, pb::TaskState desired) override;
  std::vector<std::string> End(const std::string& task_id) override;

  // Returns whether the task's slot has a task that has not ended.
  bool IsTaken(const pb::Task& task) const;
  // Returns the ID of another wanted task of the same service and slot, or "".
  std::string SuccessorOf(const std::string& task_id) const;

 private:
  struct Member {
    std::string task_id;
    std::string service_id;
    bool started = false;
    bool wanted = true;
    bool waits = false;
  };
  // Keyed by a name such as "web.1", because a service that is removed and created again has the
  // same volumes but a new ID.
  using Slots = std::unordered_map<std::string, std::vector<Member>>;

  Slots slots_;
  std::unordered_map<std::string, Slots::value_type*> slot_of_;  // by task id
};

}  // namespace swarm::agent
