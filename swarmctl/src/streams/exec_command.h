// What `swarmctl exec` and `swarmctl run` share.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "streams/task_call.h"
#include "variables/interpolation.h"

namespace swarm::ctl {

// The flags that describe a command.
std::vector<FlagSpec> CommandFlags();
// Returns the request that those flags, and the arguments after the first, describe. `lookup` has
// the values of variables that the shell lacks.
Result<StreamRequest::Exec> ExecOf(Invocation& run, const variables::Lookup& lookup = nullptr);

// The flags of `exec`, and what it does once it has found its task.
std::vector<FlagSpec> ExecFlags();
Status ExecAsAsked(Invocation& run, const pb::Task& task, StreamRequest::Exec exec);

// Each function that is set is called repeatedly, and may end the call, which kills the command.
struct ExecAttention {
  std::function<Status()> before_start = nullptr;
  std::function<bool()> goes_on = nullptr;
};

// Connects the command to the standard streams, and sets `run.exit_code`.
Status ExecInTask(Invocation& run, const std::string& task_id, StreamRequest::Exec exec,
                  const ExecAttention& attention = {});

}  // namespace swarm::ctl
