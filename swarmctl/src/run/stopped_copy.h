// Copies files to or from the volumes of a stopped service, through a one-off job.
#pragma once

#include "streams/copy_command.h"

namespace swarm::ctl {

// Fails unless the path is in a named volume or a bind mount, because nothing else outlives a task.
Status CopyFilesOfStopped(Invocation& run, const CopyRequest& request, const pb::Service& service,
                          const CopyReport& report = nullptr);

}  // namespace swarm::ctl
