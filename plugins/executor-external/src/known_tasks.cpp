#include "known_tasks.h"

#include "base/status_text.h"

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

// If a removal fails, the next program lists the task again.
void KnownTasks::RemoveUnwanted() {
  if (!retained_ || !program_->readiness().ok()) return;
  std::erase_if(known_, [this](const auto& entry) {
    const std::string& id = entry.first;
    if (claimed_.contains(id) || retained_->contains(id)) return false;
    wire::TaskRequest request;
    request.set_id(id);
    program_->Call<wire::Empty>("Remove", request, program_->options().timeout,
                                [log = log_.With("task.id", base::StatusText(id, kLongestId))](
                                    const Result<wire::Empty>& removed) {
                                  if (removed.ok())
                                    return log.Info("A task that no manager wants was removed");
                                  if (removed.status().code() == Code::kNotFound) return;
                                  log.Warn("A task that no manager wants could not be removed",
                                           {{"error", removed.status().ToString()}});
                                });
    return true;
  });
}

}  // namespace swarm::executor_external
