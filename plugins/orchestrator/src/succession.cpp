#include "succession.h"

#include <algorithm>
#include <utility>

#include "automation/successor.h"
#include "model/service.h"
#include "service/up_to_date.h"
#include "slots/handover.h"

namespace swarm::orchestrator {
namespace {

bool IsOfEarlierVersion(const Task& task, const Task& other) {
  return task.has_spec_version && other.has_spec_version && task.spec_version < other.spec_version;
}

bool ReferencedObjectsExist(const pb::TaskSpec& spec, const Reader& reader) {
  const pb::ContainerSpec& container = spec.container();
  return std::ranges::all_of(
             container.secrets(),
             [&](const auto& use) { return reader.Get<pb::Secret>(use.secret_id()) != nullptr; }) &&
         std::ranges::all_of(
             container.configs(),
             [&](const auto& use) { return reader.Get<pb::Config>(use.config_id()) != nullptr; }) &&
         std::ranges::all_of(spec.networks(), [&](const auto& use) {
           return reader.Get<pb::Network>(use.target()) != nullptr;
         });
}

// Returns whether `next` has taken over its slot. With start-first, the slot stays with the old
// task until `next` serves.
bool HasTakenOver(const pb::Service& service, const Task& next) {
  return next.desired_state == pb::RUNNING && (!slots::StartsFirst(service) || Serves(next));
}

// Whether the slot has another task of the service's present version that should run, or that has
// failed.
bool HasUpToDateSuccessor(const pb::Service& service, const Task& task, const Reader& reader) {
  bool found = false;
  FindInSlot(reader, task.service_id, SlotOf(task), [&](const TaskPtr& other) {
    found = other->id != task.id && (IsWanted(*other) || HasFailed(*other)) &&
            IsUpToDate(service, *other, reader);
    return !found;
  });
  return found;
}

}  // namespace

bool KeepsItsVersion(const pb::Service& service, const Task& task, const Reader& reader) {
  if (IsOfJob(task) || services::IsOfCurrentVersion(service, task)) return false;
  // A new registry login alone does not make a running task outdated, so a restart may use that
  // login.
  Task running = task;
  running.desired_state = running.status.state = pb::RUNNING;
  if (IsUpToDate(service, running, reader) || !ReferencedObjectsExist(*task.spec, reader))
    return false;
  if (IsUpdateUnfinished(service) || HasUpToDateSuccessor(service, task, reader)) return true;
  if (service.has_update_status()) return false;
  // The service has no update status, so its update has yet to begin, and the task keeps its
  // version. The exception is a task that differs only in its placement: its node met the new
  // constraints, so no update was needed.
  auto spec = std::make_shared<pb::TaskSpec>(*task.spec);
  *spec->mutable_placement() = service.spec().task().placement();
  running.spec = std::move(spec);
  return !IsUpToDate(service, running, reader);
}

std::shared_ptr<Task> RestartOf(const Task& last, const SharedParts& current, std::string id,
                                const SlotKey& slot, bool held, TaskTime now,
                                const Reader& reader) {
  auto task = NewTask(current, std::move(id), last.service_id, slot, held, now);
  const ServicePtr service = reader.Get<pb::Service>(last.service_id);
  if (service && KeepsItsVersion(*service, last, reader)) {
    auto same = automation::SuccessorOf(last, task->id, ToWallTime(now));
    same->node_id = task->node_id;
    same->desired_state = task->desired_state;
    task = std::move(same);
  }
  automation::KeepHostname(last, task.get());
  return task;
}

bool KeepsHostnames(const pb::ServiceSpec& spec, const service_data::Catalog& data,
                    const Reader& reader) {
  // Check the mounts too, because the store has no record of a volume on a network share.
  return model::Of(spec).WritesData() || data.HasData(spec, reader);
}

bool ServesUntil(const Task& old, const Task& next, const Reader& reader) {
  if (!IsOfEarlierVersion(old, next)) return false;
  const ServicePtr service = reader.Get<pb::Service>(old.service_id);
  return service && IsUpToDate(*service, next, reader) && !HasTakenOver(*service, next) &&
         KeepsItsVersion(*service, old, reader);
}

bool HasSuccessor(const View& view, const pb::Service& service, const Task& task) {
  bool found = false;
  FindInSlot(view, task.service_id, SlotOf(task), [&](const TaskPtr& other) {
    if (other->id == task.id || !IsWanted(*other)) return true;
    const bool has_moved = IsLost(task, view) && !IsLost(*other, view);
    if (!IsUpToDate(service, *other, view)) {
      found = has_moved && other->spec_version == task.spec_version &&
              KeepsItsVersion(service, task, view);
    } else {
      found = IsUpToDate(service, task, view) ? has_moved : !ServesUntil(task, *other, view);
    }
    return !found;
  });
  return found;
}

TaskPtr HolderOfSlot(const Task& next, const Reader& reader) {
  TaskPtr holder = slots::PredecessorOf(next, reader);
  if (holder) {
    const bool may_overlap =
        ServesUntil(next, *holder, reader) && !slots::NeedsEndOf(next, *holder);
    return may_overlap ? nullptr : holder;
  }
  if (IsOfJob(next) || slots::IsStandby(next)) return nullptr;
  FindInSlot(reader, next.service_id, SlotOf(next), [&](const TaskPtr& other) {
    if (IsWanted(*other) && ServesUntil(*other, next, reader)) holder = other;
    return !holder;
  });
  return holder;
}

TaskPtr TaskToContinue(const pb::Service& service, const Slot& tasks, const View& view) {
  TaskPtr outdated;
  for (const TaskPtr& task : tasks) {
    if (!IsUpToDate(service, *task, view) && (!outdated || outdated->version < task->version))
      outdated = task;
  }
  const auto has_failed_beside_it = [&](const TaskPtr& task) {
    return HasFailed(*task) && IsOfEarlierVersion(*outdated, *task) &&
           task->version < outdated->version;
  };
  const bool has_stayed =
      outdated && IsUpdateUnfinished(service) && std::ranges::any_of(tasks, has_failed_beside_it);
  return has_stayed ? outdated : LastOf(service, tasks, view);
}

}  // namespace swarm::orchestrator
