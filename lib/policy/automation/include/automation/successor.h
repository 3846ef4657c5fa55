// Tasks that a component makes in the orchestrator's place.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "slots/hostname.h"
#include "swarm/task.h"
#include "swarm/times.h"

namespace swarm::automation {

// Returns a new, unassigned task for the slot of `old`, with the same spec. Do not use it for jobs.
inline std::shared_ptr<Task> SuccessorOf(const Task& old, std::string id, WallTime now) {
  auto task = std::make_shared<Task>();
  task->id = std::move(id);
  task->spec = old.spec;
  task->has_spec_version = old.has_spec_version;
  task->spec_version = old.spec_version;
  task->service_id = old.service_id;
  task->slot = old.slot;
  task->service_annotations = old.service_annotations;
  task->desired_state = pb::RUNNING;
  task->status.message = "created";
  task->status.timestamp = ToTaskTime(now);
  // The allocator fills in ports and addresses.
  auto endpoint = std::make_shared<pb::Endpoint>();
  if (old.endpoint && old.endpoint->has_spec()) *endpoint->mutable_spec() = old.endpoint->spec();
  task->endpoint = std::move(endpoint);
  if (old.extras && old.extras->log_driver) {
    auto extras = std::make_shared<TaskExtras>();
    extras->log_driver = old.extras->log_driver;
    task->extras = std::move(extras);
  }
  return task;
}

inline void KeepHostname(const Task& old, Task* successor) {
  slots::InheritHostname(slots::HostnameToInherit(old), successor);
}

}  // namespace swarm::automation
