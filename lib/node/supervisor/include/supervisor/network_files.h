// Generates the files in /etc for a task that has its own network. The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::supervisor {

namespace pb = ::docker::swarmkit::v1;

// Returns the hostname that the service sets, or else the hostname inherited from the slot's
// earlier task, or else a prefix of the task's ID.
std::string HostnameOf(const pb::Task& task);

// Returns /etc/hosts. `addresses` may have a prefix length. `host_address` replaces the word
// host-gateway. If it is empty, such lines are left out, unless the task is on the network `host`.
std::string HostsFile(const pb::Task& task, const std::vector<std::string>& addresses,
                      std::string host_address = "");

// Returns /etc/resolv.conf. `networks` is the text that the task's networks provide, whose DNS
// servers resolve service names. If it is empty, `machine`, the machine's resolv.conf, is used
// instead. Only then do the service's own nameservers apply.
std::string ResolvConf(const pb::ContainerSpec::DNSConfig& service, const std::string& networks,
                       const std::string& machine);

}  // namespace swarm::supervisor
