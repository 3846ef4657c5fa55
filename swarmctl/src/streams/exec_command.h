// What `swarmctl exec` and `swarmctl run` share.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "streams/task_call.h"

namespace swarm::ctl {

std::vector<FlagSpec> ExecFlags();
// What those flags, and the arguments after the first, ask for.
Result<StreamRequest::Exec> ExecOf(Invocation& run);

// Connects the command to the standard streams, and sets `run.exit_code`. If there is an
// `on_interrupt`, it gets the first Ctrl-C, and the command goes on. `on_delay` is called
// repeatedly until the command has started, and its error ends the call.
Status ExecInTask(Invocation& run, const std::string& task_id, StreamRequest::Exec exec,
                  const std::function<void()>& on_interrupt = nullptr,
                  const std::function<Status()>& on_delay = nullptr);

}  // namespace swarm::ctl
