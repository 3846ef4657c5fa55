// The job of one `swarmctl run`, from its creation to its removal.
#pragma once

#include "cli/command.h"
#include "streams/task_call.h"

namespace swarm::ctl {

// Connects the job's command to the standard streams as `exec` says, sets `run.exit_code`, and
// removes the job.
Status AttachToJob(Invocation& run, const pb::Service& job, const StreamRequest::Exec& exec);

// Returns the task of a detached job once its command has started. Otherwise removes the job.
Result<pb::Task> AwaitDetachedJob(Invocation& run, const pb::Service& job);

}  // namespace swarm::ctl
