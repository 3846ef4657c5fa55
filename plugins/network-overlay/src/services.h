// Which tasks stand behind virtual IPs and published ports, as the endpoints tell it. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "balancing.h"
#include "endpoint.h"

namespace swarm::network_overlay {

using Endpoints = std::map<std::string, Endpoint>;  // by id

// Of one network. Those in `known` that no endpoint names any more stay, without tasks, so that
// clients are refused instead of waiting; unless the address has a new owner.
//
// Here and for ports, tasks keep the slots that they have in `known` as far as they can, so that
// one task changes two slots at most. Tasks of nodes that do not answer are used only if there is
// no other, because they run on if only swarmd is down.
//
// `local`: the tasks of this node, which call others before they have announced themselves.
std::map<std::string, VirtualIp> VirtualIpsOf(const Endpoints& endpoints,
                                              const std::map<std::string, VirtualIp>& known,
                                              std::vector<const Endpoint*> local = {});

// Ids of lost endpoints whose address a living node has, as after their node's address has changed.
// They would be the last resort when their task has ended.
std::vector<std::string> Superseded(const Endpoints& endpoints);

// What the tasks of this node have at the gateway, by their address on the ingress network.
using GatewayAddresses = std::map<std::string, std::string>;

// Of the ingress network.
std::vector<PublishedService> PublishedBy(const Endpoints& endpoints,
                                          const GatewayAddresses& gateway_addresses,
                                          const std::vector<PublishedService>& known = {});

// The same for clients with IPv6, with the twins of all addresses. Only tasks with IPv6 serve them,
// so services without such tasks are left out.
Uplink ForIpv6(Uplink uplink);
std::vector<PublishedService> ForIpv6(std::vector<PublishedService> services);

}  // namespace swarm::network_overlay
