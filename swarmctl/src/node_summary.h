// What `node inspect` shows of a node.
#pragma once

#include <string>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::ctl {

// The version of swarmd that the node reports; "" for Docker Engines and for swarmd before 0.2.0.
std::string SwarmdVersionOf(const ::docker::swarmkit::v1::Node& node);

std::string NodeSummary(const ::docker::swarmkit::v1::Node& node);

}  // namespace swarm::ctl
