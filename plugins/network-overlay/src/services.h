// Derives from the endpoints (tasks on a network, see endpoint.h) which tasks serve virtual IPs and
// published ports. Pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "balancing.h"
#include "endpoint.h"

namespace swarm::network_overlay {

using Endpoints = std::map<std::string, Endpoint>;  // by id

// Returns the virtual IPs of one network. An entry of `known` that no endpoint names any more stays
// without tasks, so that clients are refused instead of waiting, unless its address has a new
// owner.
//
// Here and for ports, tasks keep their positions (slots) in the task lists of `known` where
// possible, so that adding or removing a task changes two slots at most. Tasks of unreachable nodes
// are used if there is no other task, because they keep running if only swarmd is down.
//
// `local` has the tasks of this node, which may call other tasks before they are announced.
std::map<std::string, VirtualIp> VirtualIpsOf(const Endpoints& endpoints,
                                              const std::map<std::string, VirtualIp>& known,
                                              std::vector<const Endpoint*> local = {});

// Returns the IDs of endpoints on dead nodes whose address now belongs to a live endpoint. That
// happens when a node's address changes. Such an endpoint must be removed, or it would be used
// after its task has exited.
std::vector<std::string> Superseded(const Endpoints& endpoints);

// Whether another task is ready to serve under a name or a port of the task `own`.
bool HasSubstitute(const Endpoints& endpoints, const Endpoint& own);

// Maps the ingress addresses of this node's tasks to their addresses at the gateway.
using GatewayAddresses = std::map<std::string, std::string>;

// `endpoints` are those of the ingress network.
std::vector<PublishedService> PublishedBy(const Endpoints& endpoints,
                                          const GatewayAddresses& gateway_addresses,
                                          const std::vector<PublishedService>& known = {});

// These two convert for IPv6 clients, using the IPv6 twin of each address (see addresses.h). Only
// tasks with IPv6 serve such clients, so services without such tasks are left out.
Uplink ForIpv6(Uplink uplink);
std::vector<PublishedService> ForIpv6(std::vector<PublishedService> services);

}  // namespace swarm::network_overlay
