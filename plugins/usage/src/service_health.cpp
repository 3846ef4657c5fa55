#include "service_health.h"

#include <algorithm>
#include <utility>

#include "constraint/completion.h"

namespace swarm::usage {
namespace {

bool MayComplete(const pb::TaskSpec& spec) {
  return spec.has_restart() && spec.restart().condition() != pb::RestartPolicy::ANY;
}

// A command that ends well but was meant to run for ever is restarted like one that has failed.
bool HasFailed(const Task& task) {
  if (task.status.state == pb::FAILED || task.status.state == pb::REJECTED) return true;
  if (task.service_annotations && constraint::MayComplete(*task.service_annotations)) return false;
  const bool of_job = task.extras && task.extras->has_job_iteration;
  return task.status.state == pb::COMPLETE && !of_job && !MayComplete(*task.spec);
}

}  // namespace

ServiceHealth::ServiceHealth(const View& view) {
  (void)view.FindMessages(Table::kService, By::All(), [this](const MessagePtr& service) {
    changed_.insert(static_cast<const pb::Service&>(*service).id());
    return true;
  });
  (void)view.FindTasks(By::All(), [this](const TaskPtr& task) {
    Count(*task, 1);
    return true;
  });
}

void ServiceHealth::Count(const Task& task, int change) {
  const bool wanted = task.desired_state <= pb::RUNNING;
  const bool runs = wanted && task.status.state == pb::RUNNING;
  const bool completed = task.status.state == pb::COMPLETE;
  if (!wanted && !completed) return;
  Tasks& tasks = tasks_[task.service_id];
  if (wanted && !runs) (completed ? tasks.wanted_but_completed : tasks.waiting) += change;
  if (runs || completed) {
    Slot& slot = tasks.slots[task.slot];
    const bool ran = slot.running > 0;
    (runs ? slot.running : slot.completed) += change;
    if (ran != (slot.running > 0)) tasks.running_slots += change;
    if (slot.running == 0 && slot.completed == 0) tasks.slots.erase(task.slot);
  }
  if (tasks.slots.empty() && tasks.waiting == 0) tasks_.erase(task.service_id);
}

std::uint64_t ServiceHealth::MissingTasks(const pb::Service& service) const {
  static const Tasks kNone;
  const pb::ServiceSpec& spec = service.spec();
  const auto found = tasks_.find(service.id());
  const Tasks& tasks = found == tasks_.end() ? kNone : found->second;
  // A task that has completed and is not to be restarted has done what was wanted.
  const bool may_complete = MayComplete(spec.task()) || constraint::MayComplete(spec.annotations());
  if (spec.has_global()) {
    return static_cast<std::uint64_t>(tasks.waiting +
                                      (may_complete ? 0 : tasks.wanted_but_completed));
  }
  const std::uint64_t served =
      may_complete ? tasks.slots.size() : static_cast<std::uint64_t>(tasks.running_slots);
  const std::uint64_t replicas = spec.replicated().replicas();
  return replicas - std::min(replicas, served);
}

std::uint64_t ServiceHealth::OnCommit(const Commit& commit, SteadyTime now) {
  std::uint64_t failed = 0;
  for (const Event& event : commit.events) {
    if (event.table == Table::kService) {
      changed_.insert(static_cast<const pb::Service&>(*event.object).id());
    }
    if (event.table != Table::kTask) continue;
    const bool removed = event.change == Change::kRemove;
    if (event.old_task && !removed) Count(*event.old_task, -1);
    Count(*event.task, removed ? -1 : 1);
    if (event.task->service_id.empty()) continue;
    changed_.insert(event.task->service_id);
    if (event.change != Change::kUpdate || !event.old_task) continue;
    // A task that is killed because it was told to stop has not failed by itself.
    if (!HasFailed(*event.task) || HasFailed(*event.old_task) ||
        event.old_task->desired_state > pb::COMPLETE) {
      continue;
    }
    ++failed;
    const Task& task = *event.task;
    std::vector<SteadyTime>& times =
        failures_[task.service_id][task.slot != 0 ? std::to_string(task.slot) : task.node_id];
    times.push_back(now);
    if (times.size() > kFailuresOfALoop) times.erase(times.begin());
  }
  return failed;
}

void ServiceHealth::Refresh(const View& view, SteadyTime now) {
  for (const std::string& id : std::exchange(changed_, {})) {
    const auto service = view.Get<pb::Service>(id);
    if (!service) failures_.erase(id);
    if (const std::uint64_t count = service ? MissingTasks(*service) : 0; count > 0) {
      missing_[id] = count;
    } else {
      missing_.erase(id);
    }
  }
  const SteadyTime oldest = now - kFailureWindow;
  failing_.clear();
  for (auto& [id, slots] : failures_) {
    std::erase_if(slots, [oldest](const auto& slot) { return slot.second.back() < oldest; });
    for (const auto& [slot, times] : slots) {
      if (times.size() == kFailuresOfALoop && times.front() >= oldest) failing_.insert(id);
    }
  }
  std::erase_if(failures_, [](const auto& service) { return service.second.empty(); });
}

}  // namespace swarm::usage
