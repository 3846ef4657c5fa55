#include "subnet_overlaps.h"

#include <algorithm>
#include <set>
#include <utility>

namespace swarm::network_overlay {
namespace {

// The text is a label of the node, so it has to stay short.
constexpr std::size_t kMostOverlapsNamed = 3;

// Whether the route is too general to count as an overlap. VPNs write their default route as
// 0.0.0.0/1 and 128.0.0.0/1. Many machines have a route for all link-local addresses, whether or
// not anybody uses them.
bool IsCatchAll(const links::Route& route) {
  return route.to.bits < 8 || route.to == base::IpPrefix(0xa9fe0000, 16);
}

// Returns "" if none of the routes overlaps the subnet.
std::string OverlapOf(const std::string& subnet, const std::string& owner,
                      const std::vector<links::Route>& routes) {
  const auto prefix = base::IpPrefix::Parse(subnet);
  const links::Route* widest = nullptr;
  for (const links::Route& route : routes) {
    if (!prefix || !prefix->Overlaps(route.to)) continue;
    if (widest == nullptr || route.to.bits < widest->to.bits) widest = &route;
  }
  if (widest == nullptr) return "";
  return "subnet " + subnet + " of " + owner + " overlaps its route to " + widest->to.ToString();
}

}  // namespace

Result<std::vector<links::Route>> MachineRoutes() {
  SWARM_ASSIGN_OR_RETURN(const links::NetworkNamespace machine, links::NetworkNamespace::Current());
  SWARM_ASSIGN_OR_RETURN(const links::Links interfaces, links::Links::Of(machine));
  return interfaces.Routes();
}

std::optional<std::string> DescribeOverlaps(const std::vector<const TaskPlan*>& tasks,
                                            const std::string& gateway_subnet,
                                            std::vector<links::Route> routes) {
  std::erase_if(routes, IsCatchAll);
  std::set<std::pair<std::string, std::string>> subnets;  // network name and subnet
  bool outside = false;
  for (const TaskPlan* task : tasks) {
    if (!task->outside) continue;
    outside = true;
    for (const PlannedNetwork& planned : task->networks) {
      const OverlayNetwork& network = planned.network;
      for (const Subnet& subnet : network.subnets) subnets.emplace(network.name, subnet.prefix);
      if (network.ipv6_subnet) subnets.emplace(network.name, network.ipv6_subnet->ToString());
    }
  }
  std::vector<std::string> overlaps;
  for (const auto& [name, subnet] : subnets) {
    std::string overlap = OverlapOf(subnet, "network " + name, routes);
    if (!overlap.empty()) overlaps.push_back(std::move(overlap));
  }
  std::string advice = overlaps.empty() ? "" : "Create such a network again with another --subnet";
  if (std::string own = OverlapOf(gateway_subnet, "the gateway", routes); outside && !own.empty()) {
    overlaps.insert(overlaps.begin(), std::move(own));
    advice += advice.empty() ? "Drain" : "; drain";
    advice +=
        " the node, set plugins.network.gateway_subnet to an unused subnet, and restart swarmd";
  }
  if (overlaps.empty()) return std::nullopt;
  std::string text = "Tasks cannot reach some addresses that their node reaches: ";
  for (std::size_t i = 0; i < std::min(overlaps.size(), kMostOverlapsNamed); ++i) {
    text.append(i == 0 ? "" : "; ").append(overlaps[i]);
  }
  if (overlaps.size() > kMostOverlapsNamed) {
    text += "; and " + std::to_string(overlaps.size() - kMostOverlapsNamed) + " more";
  }
  return text + ". " + advice + ".";
}

}  // namespace swarm::network_overlay
