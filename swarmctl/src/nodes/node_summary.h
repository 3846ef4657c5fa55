// What `node inspect` shows of a node.
#pragma once

#include <string>
#include <vector>

#include "swarmd/v1/usage.pb.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::ctl {

// The version of swarmd that the node reports; "" for a Docker Engine or a node without an agent.
std::string SwarmdVersionOf(const ::docker::swarmkit::v1::Node& node);

// What is wrong with a node that is READY: "executor docker is unavailable: REASON" for each
// executor that cannot run tasks, and "NAME: MESSAGE" for each condition. Either argument may be
// empty.
std::vector<std::string> ErrorsOf(const ::docker::swarmkit::v1::Node& node,
                                  const ::swarmd::v1::NodeUsage& usage);

std::string NodeSummary(const ::docker::swarmkit::v1::Node& node,
                        const ::swarmd::v1::NodeUsage& usage);

}  // namespace swarm::ctl
