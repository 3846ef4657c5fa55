#include "services.h"

#include <algorithm>
#include <functional>
#include <span>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "addresses.h"

namespace swarm::network_overlay {
namespace {

// Returns the endpoints that are most likely to answer first (see Standing), and each address once:
// a task has two records for a while after its record was replaced.
std::vector<const Endpoint*> ByStanding(const Endpoints& endpoints) {
  std::vector<const Endpoint*> out;
  out.reserve(endpoints.size());
  for (const auto& [id, endpoint] : endpoints) out.push_back(&endpoint);
  std::ranges::stable_sort(out, {}, [](const Endpoint* one) { return StandingOf(*one); });
  std::unordered_set<std::string_view> seen;
  std::erase_if(out, [&](const Endpoint* one) { return !seen.insert(one->address).second; });
  return out;
}

// Moves each of `tasks` to the index (its slot) that it has in `known`, if `tasks` is long enough.
template <class Task, class Address>
void KeepSlots(const std::vector<Task>& known, std::span<Task> tasks, Address address) {
  std::unordered_map<std::string_view, std::size_t> slots;
  for (std::size_t i = 0; i < std::min(known.size(), tasks.size()); ++i) {
    slots.emplace(std::invoke(address, known[i]), i);
  }
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    // Each swap puts one task into its slot for good.
    while (const auto slot = slots.extract(std::invoke(address, tasks[i]))) {
      if (slot.mapped() != i) std::swap(tasks[i], tasks[slot.mapped()]);
    }
  }
}

// Fills in VirtualIp::callers for the services that have a single replica. The old and the new task
// of an update count as one replica. Of several tasks with the same address, the first wins.
void AddCallers(const std::vector<const Endpoint*>& tasks, std::map<std::string, VirtualIp>& out) {
  if (std::ranges::none_of(tasks, &Endpoint::calls_as_service)) return;
  // A task's name is SERVICE.SLOT.ID.
  const auto slot_of = [](const Endpoint* task) {
    return std::string_view(task->name).substr(0, task->name.rfind('.'));
  };
  std::unordered_set<std::string_view> seen;
  std::map<std::string_view, std::vector<const Endpoint*>> services;
  for (const Endpoint* task : tasks) {
    if (!task->outranked && seen.insert(task->address).second && !task->virtual_ip.empty())
      services[task->virtual_ip].push_back(task);
  }
  const auto add = [&out](const std::string& address, const std::string& caller) {
    VirtualIp& virtual_ip = out[address];
    virtual_ip.address = address;
    virtual_ip.callers.insert(std::ranges::lower_bound(virtual_ip.callers, caller), caller);
  };
  for (const auto& [address, own] : services) {
    if (std::ranges::adjacent_find(own, std::not_equal_to(), slot_of) != own.end()) continue;
    for (const Endpoint* task : own) {
      if (!task->calls_as_service) continue;
      add(task->virtual_ip, task->address);
      if (!task->virtual_ip6.empty()) add(task->virtual_ip6, task->address6);
    }
  }
}

}  // namespace

std::map<std::string, VirtualIp> VirtualIpsOf(const Endpoints& endpoints,
                                              const std::map<std::string, VirtualIp>& known,
                                              std::vector<const Endpoint*> local) {
  std::map<std::string, VirtualIp> out;
  for (const auto& [address, virtual_ip] : known) out[address].address = address;
  for (const auto& [id, endpoint] : endpoints) {
    out.erase(endpoint.address);
    out.erase(endpoint.address6);
  }
  std::map<std::string, Standing> best;
  const auto add = [&](Standing standing, const std::string& virtual_ip, const std::string& task) {
    if (virtual_ip.empty()) return;
    out[virtual_ip].address = virtual_ip;
    if (standing == Standing::kNotReady) return;
    if (best.emplace(virtual_ip, standing).first->second == standing) {
      out[virtual_ip].tasks.push_back(task);
    }
  };
  for (const Endpoint* endpoint : ByStanding(endpoints)) {
    add(StandingOf(*endpoint), endpoint->virtual_ip, endpoint->address);
    add(StandingOf(*endpoint), endpoint->virtual_ip6, endpoint->address6);
    local.push_back(endpoint);
  }
  AddCallers(local, out);
  for (auto& [address, virtual_ip] : out) {
    const auto old = known.find(address);
    if (old == known.end()) continue;
    KeepSlots(old->second.tasks, std::span(virtual_ip.tasks), std::identity());
  }
  return out;
}

std::vector<std::string> Superseded(const Endpoints& endpoints) {
  std::unordered_set<std::string_view> living;
  for (const auto& [id, endpoint] : endpoints) {
    if (!endpoint.lost) living.insert(endpoint.address);
  }
  std::vector<std::string> ids;
  for (const auto& [id, endpoint] : endpoints) {
    if (endpoint.lost && living.contains(endpoint.address)) ids.push_back(id);
  }
  return ids;
}

bool HasSubstitute(const Endpoints& endpoints, const Endpoint& own) {
  return std::ranges::any_of(endpoints, [&own](const auto& entry) {
    const Endpoint& other = entry.second;
    return other.ready && other.address != own.address &&
           (other.service_id == own.service_id ||
            std::ranges::find_first_of(other.aliases, own.aliases) != other.aliases.end());
  });
}

std::vector<PublishedService> PublishedBy(const Endpoints& endpoints,
                                          const GatewayAddresses& gateway_addresses,
                                          const std::vector<PublishedService>& known) {
  struct Port {
    Standing best;
    std::vector<PublishedTask> tasks = {};  // ready tasks come first
    std::size_t ready = 0;
  };
  std::map<std::tuple<Protocol, std::uint16_t, bool>, Port> ports;
  for (const Endpoint* endpoint : ByStanding(endpoints)) {
    const Standing standing = StandingOf(*endpoint);
    const auto here = gateway_addresses.find(endpoint->address);
    for (const PublishedPort& published : endpoint->ports) {
      if (published.published == 0) continue;
      Port& port = ports
                       .try_emplace({published.protocol, published.published, published.internal},
                                    Port{standing})
                       .first->second;
      if (!port.tasks.empty() && port.tasks.back().ingress_address == endpoint->address) continue;
      const bool ready = standing == port.best && standing != Standing::kNotReady;
      port.tasks.push_back({endpoint->address, here == gateway_addresses.end() ? "" : here->second,
                            published.target, endpoint->on_swarmd, ready,
                            !endpoint->address6.empty()});
      if (ready) ++port.ready;
    }
  }
  for (const PublishedService& old : known) {
    const auto port = ports.find({old.protocol, old.published, old.internal});
    if (port == ports.end()) continue;
    KeepSlots(old.tasks, std::span(port->second.tasks).first(port->second.ready),
              &PublishedTask::ingress_address);
  }
  std::vector<PublishedService> out;
  out.reserve(ports.size());
  for (auto& [key, port] : ports) {
    const auto [protocol, number, internal] = key;
    out.push_back({.protocol = protocol,
                   .published = number,
                   .tasks = std::move(port.tasks),
                   .internal = internal});
  }
  return out;
}

Uplink ForIpv6(Uplink uplink) {
  const base::IpPrefix subnet = OwnIpv6Subnet();
  for (std::string* address : {&uplink.host_end, &uplink.switch_end, &uplink.gateway_subnet,
                               &uplink.ingress_subnet, &uplink.ingress_address}) {
    *address = Twin(subnet, *address);
  }
  for (std::string& node : uplink.ingress_nodes) node = Twin(subnet, node);
  uplink.ipv6 = true;
  return uplink;
}

std::vector<PublishedService> ForIpv6(std::vector<PublishedService> services) {
  const base::IpPrefix subnet = OwnIpv6Subnet();
  for (PublishedService& service : services) {
    std::erase_if(service.tasks, [](const PublishedTask& task) { return !task.ipv6; });
    for (PublishedTask& task : service.tasks) {
      task.ingress_address = Twin(subnet, task.ingress_address);
      task.gateway_address = Twin(subnet, task.gateway_address);
    }
  }
  std::erase_if(services, [](const PublishedService& service) {
    return service.tasks.empty() || service.internal;
  });
  return services;
}

}  // namespace swarm::network_overlay
