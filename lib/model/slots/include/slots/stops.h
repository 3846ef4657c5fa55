// How the tasks of a service record that a user has stopped, started or signalled it.
// Threading: [any].
#pragma once

#include <string>

#include "conditions/task_notes.h"
#include "swarm/runtime.h"
#include "swarm/store.h"
#include "swarm/task.h"

namespace swarm::slots {

// The end of a *vacated* task is no failure and no completion. Its slot gets a new task as soon as
// the service is not stopped, whatever the restart policy says.
inline bool IsVacated(const Task& task) {
  return task.extras && !conditions::NoteOf(task, conditions::SlotNote::kVacated).empty();
}
// Tells the task to stop, and marks it as vacated. A task that is gone or being removed is skipped.
Status Vacate(Transaction& tx, const std::string& task_id);

void NoteSignal(WallTime now, Task* task);
// Whether the task has exited within its grace period after a user's signal. It is then not
// restarted. A later exit is an ordinary one, so a signal that reloads a server costs no restarts.
bool EndedBySignal(const Task& task);

// Sets or removes the service's label option::kStopped, without making a new version.
Status SetStopped(Transaction& tx, const pb::Service& service, bool stopped);

}  // namespace swarm::slots
