#include "services.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "addresses.h"

namespace swarm::network_overlay {

std::map<std::string, VirtualIp> VirtualIpsOf(const Endpoints& endpoints,
                                              const std::map<std::string, VirtualIp>& known) {
  std::map<std::string, VirtualIp> out;
  for (const auto& [address, virtual_ip] : known) out[address].address = address;
  for (const auto& [id, endpoint] : endpoints) {
    out.erase(endpoint.address);
    out.erase(endpoint.address6);
  }
  std::map<std::string, std::vector<std::string>> doubtful;
  const auto add = [&](const Endpoint& endpoint, const std::string& virtual_ip,
                       const std::string& task) {
    if (virtual_ip.empty()) return;
    out[virtual_ip].address = virtual_ip;
    if (!endpoint.Serves()) return;
    (endpoint.doubtful ? doubtful[virtual_ip] : out[virtual_ip].tasks).push_back(task);
  };
  for (const auto& [id, endpoint] : endpoints) {
    add(endpoint, endpoint.virtual_ip, endpoint.address);
    add(endpoint, endpoint.virtual_ip6, endpoint.address6);
  }
  for (auto& [virtual_ip, tasks] : doubtful) {
    if (out[virtual_ip].tasks.empty()) out[virtual_ip].tasks = std::move(tasks);
  }
  // Two records of one task are one task, as after a change of its record.
  for (auto& [address, virtual_ip] : out) {
    std::vector<std::string>& tasks = virtual_ip.tasks;
    std::sort(tasks.begin(), tasks.end());
    tasks.erase(std::unique(tasks.begin(), tasks.end()), tasks.end());
  }
  return out;
}

std::vector<PublishedService> PublishedBy(const Endpoints& endpoints,
                                          const GatewayAddresses& gateway_addresses) {
  std::map<std::pair<Protocol, std::uint16_t>, PublishedService> services;
  std::set<std::tuple<std::string, Protocol, std::uint16_t>> seen;
  std::set<std::string> doubtful;
  const auto add = [&](const Endpoint& endpoint) {
    if (endpoint.doubtful) doubtful.insert(endpoint.address);
    for (const PublishedPort& port : endpoint.ports) {
      if (port.published == 0) continue;
      PublishedService& service = services[{port.protocol, port.published}];
      service.protocol = port.protocol;
      service.published = port.published;
      if (!seen.emplace(endpoint.address, port.protocol, port.published).second) continue;
      const auto here = gateway_addresses.find(endpoint.address);
      service.tasks.push_back({endpoint.address,
                               here == gateway_addresses.end() ? "" : here->second, port.target,
                               endpoint.on_swarmd, endpoint.Serves(), !endpoint.address6.empty()});
    }
  };
  // The newer of two records of one task says that it is ready.
  for (const bool ready : {true, false}) {
    for (const auto& [id, endpoint] : endpoints) {
      if (endpoint.Serves() == ready) add(endpoint);
    }
  }
  for (auto& [key, service] : services) {
    const bool sure = std::any_of(
        service.tasks.begin(), service.tasks.end(),
        [&](const auto& task) { return task.ready && !doubtful.contains(task.ingress_address); });
    for (PublishedTask& task : service.tasks) {
      if (sure && doubtful.contains(task.ingress_address)) task.ready = false;
    }
  }
  std::vector<PublishedService> out;
  out.reserve(services.size());
  for (auto& [key, service] : services) out.push_back(std::move(service));
  return out;
}

Uplink ForIpv6(Uplink uplink) {
  const links::IpPrefix subnet = OwnIpv6Subnet();
  for (std::string* address : {&uplink.host_end, &uplink.switch_end, &uplink.gateway_subnet,
                               &uplink.ingress_subnet, &uplink.ingress_address}) {
    *address = Twin(subnet, *address);
  }
  for (std::string& node : uplink.ingress_nodes) node = Twin(subnet, node);
  uplink.ipv6 = true;
  return uplink;
}

std::vector<PublishedService> ForIpv6(std::vector<PublishedService> services) {
  const links::IpPrefix subnet = OwnIpv6Subnet();
  for (PublishedService& service : services) {
    std::erase_if(service.tasks, [](const PublishedTask& task) { return !task.ipv6; });
    for (PublishedTask& task : service.tasks) {
      task.ingress_address = Twin(subnet, task.ingress_address);
      task.gateway_address = Twin(subnet, task.gateway_address);
    }
  }
  std::erase_if(services, [](const PublishedService& service) { return service.tasks.empty(); });
  return services;
}

}  // namespace swarm::network_overlay
