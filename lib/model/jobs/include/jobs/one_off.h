// The jobs that `swarmctl run` creates. Unless it is detached, the task of such a job starts only
// once a client is attached to its command, and is killed when that client disconnects.
#pragma once

namespace swarm::jobs {

// An Exec request with this pseudo-program starts no process, and attaches to the task's command.
inline constexpr const char* kAttachProgram = "(attach)";
// An Exec request whose first word is this pseudo-program runs the other words as a command, and
// leaves that command running. It is a word and not a field, so that an older node runs nothing.
inline constexpr const char* kDetachProgram = "(detach)";

}  // namespace swarm::jobs
