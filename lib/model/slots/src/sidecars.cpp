#include "slots/sidecars.h"

#include <algorithm>
#include <functional>

#include "conditions/task_status.h"
#include "model/namespaces.h"

namespace swarm::slots {
namespace {

bool OffersAny(const model::Workload& owner, const model::Workload& joiner) {
  return std::ranges::any_of(model::kNamespaces, [&](model::Namespace kind) {
    return model::Offers(owner, joiner, kind);
  });
}

}  // namespace

std::vector<TaskPtr> OwnerTasksOf(const Task& joiner, const std::string& owner,
                                  const Reader& store) {
  std::vector<TaskPtr> out;
  const auto services = store.Find<pb::Service>(By::Name(owner));
  if (!services.ok() || services->empty()) return out;
  const std::string& id = services->front()->id();
  const model::Workload wanted = model::Of(joiner);
  const By by = wanted.IsJob() ? By::Service(id) : By::Slot(id, joiner.slot);
  (void)store.FindTasks(by, [&](const TaskPtr& task) {
    if (task->desired_state <= pb::RUNNING && !task->node_id.empty() &&
        OffersAny(model::Of(*task), wanted))
      out.push_back(task);
    return true;
  });
  std::ranges::stable_sort(out, std::greater(), &Task::created_at);
  return out;
}

std::vector<TaskPtr> JoinerTasksOf(const Task& owner, const Reader& store) {
  std::vector<TaskPtr> out;
  const model::Workload offered = model::Of(owner);
  if (owner.slot == 0 || !offered.Has(option::kShares)) return out;
  const auto services = store.Find<pb::Service>(By::NamePrefix(offered.stack() + "_"));
  if (!services.ok()) return out;
  for (const auto& service : *services) {
    if (model::Of(*service).IsJob() || !OffersAny(offered, model::Of(*service))) continue;
    (void)store.FindTasks(By::Slot(service->id(), owner.slot), [&out](const TaskPtr& task) {
      out.push_back(task);
      return true;
    });
  }
  return out;
}

bool MovesOwner(const Event& event) {
  return event.task && event.old_task &&
         (event.task->node_id != event.old_task->node_id ||
          event.task->desired_state != event.old_task->desired_state) &&
         model::Of(*event.task).Has(option::kShares);
}

bool MustFollowOwner(const Task& task, const Reader& store) {
  const model::Workload joiner = model::Of(task);
  if (!model::Joins(joiner) || joiner.IsJob()) return false;
  if (task.status.state > pb::RUNNING) {
    return conditions::ReasonOfMessage(task.status.message) ==
           conditions::TaskReason::kFollowsOwner;
  }
  if (task.slot == 0 || task.node_id.empty()) return false;
  return std::ranges::any_of(model::OwnersOf(joiner), [&](const std::string& owner) {
    const std::vector<TaskPtr> tasks = OwnerTasksOf(task, owner, store);
    return !tasks.empty() && !std::ranges::contains(tasks, task.node_id, &Task::node_id);
  });
}

}  // namespace swarm::slots
