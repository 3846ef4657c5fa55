// The jobs that `swarmctl run` creates. The task of such a job starts only once a client is
// attached to its command, and is killed when that client disconnects.
#pragma once

namespace swarm::jobs {

// An Exec request with this pseudo-program starts no process, and attaches to the task's command.
inline constexpr const char* kAttachProgram = "(attach)";

}  // namespace swarm::jobs
