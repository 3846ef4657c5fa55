// Tracks the tasks that the executor's external program has, and removes the tasks that are no
// longer wanted.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "program.h"
#include "task_resources.h"

namespace swarm::executor_external {

// Threading: [loop], on the program's loop.
class KnownTasks {
 public:
  KnownTasks(std::shared_ptr<Program> program, std::shared_ptr<TaskResources> resources, Logger log)
      : program_(std::move(program)), resources_(std::move(resources)), log_(std::move(log)) {}

  // Returns the task's status, or null unless the program has reported it as started and not
  // removed.
  const wire::TaskStatus* Find(const std::string& id) const;
  void Set(const std::string& id, const wire::TaskStatus& status) { known_[id] = status; }
  void Forget(const std::string& id) { known_.erase(id); }
  // Replaces the known tasks by the list from a newly started program.
  void Replace(const wire::TaskList& list);

  // A task is wanted between Claim and Release, and as long as the last Retain has named it.
  void Claim(const std::string& id) { claimed_.insert(id); }
  void Release(const std::string& id);
  void Retain(const std::vector<std::string>& ids);

 private:
  void RemoveUnwanted();

  const std::shared_ptr<Program> program_;
  const std::shared_ptr<TaskResources> resources_;
  const Logger log_;
  std::map<std::string, wire::TaskStatus> known_;
  std::set<std::string> claimed_;
  std::optional<std::set<std::string>> retained_;  // unset until the first call of Retain
};

}  // namespace swarm::executor_external
