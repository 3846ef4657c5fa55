// A slot keeps the hostname of its first task, because programs such as RabbitMQ store their data
// under the hostname. Each later task of the slot carries that name in a note.
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <string>

#include "conditions/task_notes.h"
#include "swarm/task.h"

namespace swarm::slots {

// By default, a hostname is this many characters of the ID of a task or of a Docker container.
inline constexpr std::size_t kDefaultHostnameLength = 12;

// Returns the hostname that the slot's next task inherits, or "" if the slot has none yet.
inline std::string HostnameToInherit(const Task& task) {
  std::string inherited = conditions::NoteOf(task, conditions::SlotNote::kHostname);
  if (!inherited.empty() || task.status.state < pb::ASSIGNED || task.status.state == pb::REJECTED)
    return inherited;
  // Accept only a container ID in Docker's format. The ID comes from a worker, which must not be
  // able to choose a hostname such as "db".
  constexpr std::size_t kEngineIdLength = 64;
  const std::string reported = task.status.container ? task.status.container->container_id : "";
  const bool is_of_engine = reported.size() == kEngineIdLength &&
                            reported.find_first_not_of("0123456789abcdef") == std::string::npos;
  return (is_of_engine ? reported : task.id).substr(0, kDefaultHostnameLength);
}

// Notes `hostname` on the task. Does nothing if `hostname` is empty, or if the service
// sets a hostname.
inline void InheritHostname(const std::string& hostname, Task* task) {
  if (hostname.empty() || !task->spec->container().hostname().empty()) return;
  conditions::Set(conditions::SlotNote::kHostname, hostname, task);
}

}  // namespace swarm::slots
