// The parts of a wait that the leader shares.
#pragma once

#include "manager/client.h"
#include "rollout/tracker.h"

namespace swarm::ctl {

using rollout::Aim;
using rollout::NotConverged;
using rollout::Observation;
using rollout::Progress;
using rollout::RemovedMeanwhile;
using rollout::Stage;
using rollout::Tracker;
using task_counts::IsJob;

}  // namespace swarm::ctl
