// What a deployment must know about its networks, beyond their specifications.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "convert/stack.h"
#include "manager/client.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::ctl {

struct ClusterState;

// A network that a user or Compose has created in a node's Docker Engine.
struct EngineNetwork {
  std::string node_id;
  swarmd::v1::EngineReport::Network network;
  bool ran_project = false;  // the stack's Compose project has had containers on that node
};

struct NetworkFacts {
  // Maps a network's ID and an address to the services that have it as a task's address. The name
  // is empty for a virtual IP or a node. It is read only if the stack has fixed addresses.
  std::multimap<std::pair<std::string, std::string>, std::string> holders;
  // By name. Only the stack's networks that the cluster lacks are looked for.
  std::map<std::string, std::vector<EngineNetwork>> on_engines;
};

// `state` must have its services, networks and nodes.
Result<NetworkFacts> ReadNetworkFacts(Client& client, const convert::Stack& stack,
                                      const ClusterState& state);

}  // namespace swarm::ctl
