// What `swarmctl cp` and `swarmctl compose cp` share.
#pragma once

#include <functional>
#include <vector>

#include "cli/command.h"
#include "streams/copy_plan.h"

namespace swarm::ctl {

// Exactly one of the two ends is in a task.
struct CopyRequest {
  CopyArgument source;
  CopyArgument destination;
  bool keeps_owners = false;  // otherwise the copies in a task belong to root

  bool is_upload() const { return source.task.empty(); }
  const CopyArgument& remote() const { return is_upload() ? destination : source; }
};

std::vector<FlagSpec> CopyFlags();
Result<CopyRequest> CopyRequestOf(Invocation& run);

// Called before and after the copy of each task.
using CopyReport = std::function<void(const pb::Task& task, bool is_done)>;

// Copies to or from each task in turn, and stops at the first error.
Status CopyFiles(Invocation& run, const CopyRequest& request, const std::vector<pb::Task>& tasks,
                 const CopyReport& report = nullptr);

}  // namespace swarm::ctl
