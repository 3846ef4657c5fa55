#include "known_tasks.h"

#include "base/status_text.h"
#include "swarm_executor.calls.h"

namespace swarm::executor_external {
namespace {

constexpr std::size_t kLongestId = 100;

}  // namespace

const wire::TaskStatus* KnownTasks::Find(const std::string& id) const {
  const auto found = known_.find(id);
  return found == known_.end() ? nullptr : &found->second;
}

void KnownTasks::Replace(const wire::TaskList& list) {
  known_.clear();
  for (const wire::TaskStatus& status : list.tasks()) known_[status.id()] = status;
  RemoveUnwanted();
}

void KnownTasks::Release(const std::string& id) {
  claimed_.erase(id);
  if (retained_) retained_->erase(id);
}

void KnownTasks::Retain(const std::vector<std::string>& ids) {
  retained_.emplace(ids.begin(), ids.end());
  RemoveUnwanted();
}

// If a removal fails, it is retried when the restarted program lists the task again.
void KnownTasks::RemoveUnwanted() {
  if (!retained_ || !program_->readiness().ok()) return;
  std::set<std::string> provided;
  for (std::string& id : resources_->List()) provided.insert(std::move(id));
  std::set<std::string> all = provided;
  for (const auto& [id, status] : known_) all.insert(id);
  for (const std::string& id : all) {
    if (claimed_.contains(id) || retained_->contains(id)) continue;
    known_.erase(id);
    auto report =
        [log = log_.With("task.id", base::StatusText(id, kLongestId))](const Status& removed) {
          if (removed.ok()) return log.Info("An orphaned task was removed");
          if (removed.code() == Code::kNotFound) return;
          log.Warn("An orphaned task could not be removed", {{"error", removed.ToString()}});
        };
    wire::TaskRequest request;
    request.set_id(id);
    // Remove resources only for IDs that have a folder: an ID from the program is not a safe path.
    program_->Call(wire::Executor::kRemove, request, program_->options().timeout,
                   [id, report, resources = provided.contains(id) ? resources_ : nullptr](
                       const Result<wire::Empty>& removed) {
                     const bool gone = removed.ok() || removed.status().code() == Code::kNotFound;
                     if (gone && resources) return resources->Remove(id, report);
                     report(removed.status());
                   });
  }
}

}  // namespace swarm::executor_external
