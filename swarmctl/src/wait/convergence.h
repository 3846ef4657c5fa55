// Imports the names from lib/model that swarmctl and the leader both use to wait for a service.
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

}  // namespace swarm::ctl
