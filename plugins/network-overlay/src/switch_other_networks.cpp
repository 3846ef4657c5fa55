#include "switch_other_networks.h"

#include <algorithm>
#include <set>

#include "rules_text.h"

namespace swarm::network_overlay {

Result<std::vector<links::Prefix>> FitBesideOtherNetworks(SwitchKernel& kernel,
                                                          const links::NetworkNamespace& task,
                                                          std::vector<VethPair>& cables) {
  SWARM_ASSIGN_OR_RETURN(const links::Links inside, links::Links::Of(task));
  const auto name = [](std::size_t number) { return "eth" + std::to_string(number); };
  // The switch's end of the first veth pair exists if an earlier run has connected the task.
  const auto first_port = kernel.links.Find(cables.front().port);
  std::set<int> others;
  for (auto link = inside.Find(name(0)); link.ok(); link = inside.Find(name(others.size()))) {
    if (first_port.ok() && first_port->peer == link->index && link->peer == first_port->index)
      break;
    others.insert(link->index);
  }
  for (std::size_t i = 0; i < cables.size(); ++i) cables[i].name = name(others.size() + i);

  SWARM_ASSIGN_OR_RETURN(const std::vector<links::Route> routes, inside.Routes());
  std::vector<links::Prefix> destinations;
  for (const links::Route& route : routes) {
    if (route.table != 0 || route.to.address.ipv6() || !others.contains(route.link)) continue;
    destinations.push_back({route.to.address.number(), route.to.bits});
    std::erase_if(cables.back().static_routes,
                  [&](const VethPair::StaticRoute& way) { return way.to == route.to; });
  }
  return destinations;
}

std::string OtherNetworksRules(const std::vector<const PluggedTask*>& tasks) {
  const Table table{"other_networks"};
  if (std::ranges::all_of(tasks, [](const auto* task) { return task->other_routes.empty(); }))
    return RemoveTable(table);
  std::string chain = "\n  chain leaving {\n    type nat hook postrouting priority srcnat + 1\n";
  for (const PluggedTask* task : tasks) {
    for (const links::Prefix& clients : task->other_routes) {
      chain.append("    ip daddr ").append(links::AddressText(task->address));
      chain.append(" ip saddr ").append(clients.ToString()).append(" masquerade\n");
    }
  }
  return NewTable(table, chain + "  }\n", {});
}

}  // namespace swarm::network_overlay
