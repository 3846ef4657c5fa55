// The tasks that the program has, and the removal of those that nobody wants.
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

// Threading: [loop], that of the program.
class KnownTasks {
 public:
  KnownTasks(std::shared_ptr<Program> program, std::shared_ptr<TaskResources> resources, Logger log)
      : program_(std::move(program)), resources_(std::move(resources)), log_(std::move(log)) {}

  // Null unless the task was started and not removed, as far as the program has told.
  const wire::TaskStatus* Find(const std::string& id) const;
  void Set(const std::string& id, const wire::TaskStatus& status) { known_[id] = status; }
  void Forget(const std::string& id) { known_.erase(id); }
  // Takes the list of a new program.
  void Replace(const wire::TaskList& list);

  // A task is wanted from Claim until Release, and while the last Retain has named it.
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
  std::optional<std::set<std::string>> retained_;  // absent until a manager has spoken
};

}  // namespace swarm::executor_external
