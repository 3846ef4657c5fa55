// What `node inspect` shows of a node.
#pragma once

#include <string>
#include <vector>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::ctl {

// The version of swarmd that the node reports; "" for Docker Engines and for swarmd before 0.2.0.
std::string SwarmdVersionOf(const ::docker::swarmkit::v1::Node& node);

// "executor docker is unavailable: REASON" for each executor that cannot run tasks. Such a node is
// READY, but gets no tasks for that executor.
std::vector<std::string> UnavailableExecutors(const ::docker::swarmkit::v1::Node& node);

std::string NodeSummary(const ::docker::swarmkit::v1::Node& node);

}  // namespace swarm::ctl
