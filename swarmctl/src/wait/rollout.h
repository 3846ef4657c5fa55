// Shows the progress of a rollout (the execution of a deployment's plan), whether the leader runs
// it or swarmctl does.
#pragma once

#include <string>

#include "cli/command.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::ctl {

// Runs the rollout here, for a leader that cannot run it. Polls, because a stack may have more
// services than a manager allows streams.
Status DriveRollout(Invocation& run, const std::string& stack, const swarmd::v1::ReleasePlan& plan);

struct RolloutEnd {
  Status status;
  bool superseded = false;
  bool goes_on = false;
};
// Shows the progress of a rollout that the leader runs, until it ends. An empty `id` means the
// stack's current rollout. An error means that the rollout's outcome is unknown. With `detach`, it
// returns as soon as the rollout has to wait for a service. With `terse`, the services that it
// writes or that converge get no lines.
Result<RolloutEnd> WatchRollout(Invocation& run, const std::string& stack, const std::string& id,
                                bool detach = false, bool terse = false);

}  // namespace swarm::ctl
