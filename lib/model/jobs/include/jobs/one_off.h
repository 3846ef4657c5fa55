// The jobs that `swarmctl run` creates. The task of such a job starts only once a client is
// attached to its command, and is killed when that client disconnects.
// Threading: [any]; pure functions.
#pragma once

#include "swarmkit/v1/objects.pb.h"

namespace swarm::jobs {

// The job's label. Its value names the service that the job was copied from.
inline constexpr const char* kRunOfLabel = "swarm.run-of";
// The engine label of a node that supports these jobs. Any other node would start the command
// without waiting for a client.
inline constexpr const char* kRunsLabel = "swarm.runs";
// An Exec request with this pseudo-program starts no process, and attaches to the task's command.
inline constexpr const char* kAttachProgram = "(attach)";

inline bool IsOneOff(const ::docker::swarmkit::v1::ServiceSpec& spec) {
  return spec.has_replicated_job() && spec.annotations().labels().contains(kRunOfLabel);
}

inline bool IsOneOff(const ::docker::swarmkit::v1::Task& task) {
  return task.has_job_iteration() && task.service_annotations().labels().contains(kRunOfLabel);
}

}  // namespace swarm::jobs
