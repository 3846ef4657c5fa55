// Why a task does not run, in one line.
#pragma once

#include <string>

#include "manager/client.h"
#include "rollout/convergence.h"
#include "task_counts/verdict.h"

namespace swarm::ctl {

using rollout::WaitsForVolume;
using task_counts::HasFailed;
// The error, or the message where that is what tells.
std::string ReasonOf(const pb::Task& task);
// What its executor says of a long step, such as the pull of an image; or "".
std::string ProgressOf(const pb::Task& task);

}  // namespace swarm::ctl
