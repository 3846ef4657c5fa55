// The files in /etc of a task that has a network of its own. Pure.
#pragma once

#include <string>
#include <vector>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::supervisor {

namespace pb = ::docker::swarmkit::v1;

// The hostname that the service sets, or else the slot's, or else the beginning of the task's ID.
std::string HostnameOf(const pb::Task& task);

// `addresses` may have a prefix length. `host_address` replaces the word host-gateway. Without it,
// such lines are left out, unless the task is on the network host.
std::string HostsFile(const pb::Task& task, const std::vector<std::string>& addresses,
                      std::string host_address = "");

// `networks`: what the task's networks want there, whose servers know the names of services. If
// that is empty, `machine` counts, and the service may choose the servers too.
std::string ResolvConf(const pb::ContainerSpec::DNSConfig& service, const std::string& networks,
                       const std::string& machine);

}  // namespace swarm::supervisor
