// Lets a task start only after the earlier tasks of its slot have ended on this node. The managers
// cannot ensure that, because they take the tasks of a silent node for ended.
// Threading: [loop].
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "swarm/executor.h"

namespace swarm::agent {

class SlotOrder {
 public:
  // The task has not ended. `started`: it may run already.
  void Add(const pb::Task& task, bool started);
  // The task is to stop. Until then, as with the order start-first, its successor may run beside
  // it.
  void SetUnwanted(const std::string& task_id);
  // An error says for which task this one waits.
  Status Start(const std::string& task_id);
  // Returns the tasks that may have waited for this one.
  std::vector<std::string> End(const std::string& task_id);
  // Whether the task's slot has one that has not ended.
  bool IsTaken(const pb::Task& task) const;

 private:
  struct Member {
    std::string task_id;
    std::string service_id;
    bool started = false;
    bool wanted = true;
    bool waits = false;
  };
  // By "web.1": a service that is removed and created again has the same volumes, but a new id.
  using Slots = std::unordered_map<std::string, std::vector<Member>>;

  Slots slots_;
  std::unordered_map<std::string, Slots::value_type*> slot_of_;  // by task id
};

}  // namespace swarm::agent
