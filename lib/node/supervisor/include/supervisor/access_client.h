// Asks a task's supervisor to run a command or to copy files. This is the executor's side of
// access_protocol.h.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "supervisor/access_protocol.h"
#include "task_io/pump.h"

namespace swarm::supervisor {

// [blocking] Sends the request to the supervisor of the task's folder. For a copy, the channel
// turns a failure of swarm-copy into an error.
Result<std::unique_ptr<task_io::Channel>> AskSupervisor(const std::string& folder,
                                                        const AccessRequest& request);

// Returns a channel to the main command of a task that has not started yet. Pass `supervisor_end`
// to the task's launch.
Result<std::unique_ptr<task_io::Channel>> AttachToLaunch(const AccessRequest& request,
                                                         base::Fd* supervisor_end);

// Reads the output of `swarm-copy stat`.
Result<PathInfo> ParsePathInfo(std::string_view text);

}  // namespace swarm::supervisor
