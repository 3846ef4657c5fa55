// The key `ports` of a service.
#pragma once

#include <string>
#include <vector>

#include "config/tree.h"
#include "manager/client.h"
#include "swarm/status.h"

namespace swarm::ctl::compose {

struct Ports {
  std::vector<pb::PortConfig> all;
  // The node's address on which they are published; empty: on all of them.
  std::string address;
};

// A short range stands for many ports, and each takes memory before a manager can refuse it.
// `count`: of one command, up to and with those of `node`.
Status CheckPortCount(const config::Node& node, std::size_t count);

// "8080:80", "127.0.0.1:8080:80/udp", "9000-9002:9000-9002", or maps. InvalidArgument if some have
// an address and others have not: the cluster has one for the whole service.
Result<Ports> ReadPorts(const config::Node& ports, const std::string& what,
                        std::vector<std::string>* warnings);

}  // namespace swarm::ctl::compose
