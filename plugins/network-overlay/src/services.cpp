#include "services.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace swarm::network_overlay {

std::map<std::string, VirtualIp> VirtualIpsOf(const Endpoints& endpoints,
                                              const std::map<std::string, VirtualIp>& known) {
  std::map<std::string, VirtualIp> out;
  for (const auto& [address, virtual_ip] : known) out[address].address = address;
  for (const auto& [id, endpoint] : endpoints) out.erase(endpoint.address);
  // Doubtful ones only where there are no others.
  for (const bool doubtful : {false, true}) {
    std::set<std::string> empty;
    for (const auto& [address, virtual_ip] : out) {
      if (virtual_ip.tasks.empty()) empty.insert(address);
    }
    for (const auto& [id, endpoint] : endpoints) {
      if (endpoint.virtual_ip.empty()) continue;
      VirtualIp& virtual_ip = out[endpoint.virtual_ip];
      virtual_ip.address = endpoint.virtual_ip;
      if (!endpoint.Serves() || endpoint.doubtful != doubtful) continue;
      if (!doubtful || empty.contains(endpoint.virtual_ip)) {
        virtual_ip.tasks.push_back(endpoint.address);
      }
    }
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
                               endpoint.on_swarmd, endpoint.Serves()});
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

}  // namespace swarm::network_overlay
