#include "domain_table.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "mesh/ports.h"
#include "model/stack.h"

namespace swarm::gateway {
namespace {

auto AgeOf(const Claim& claim) {
  const auto& created = claim.service->meta().created_at();
  return std::tuple(created.seconds(), created.nanos(), std::string_view(claim.service->id()));
}

}  // namespace

const Claim& HolderOf(const std::vector<Claim>& claims, const std::string& path) {
  return *std::ranges::find_if(claims, [&](const Claim& one) { return one.route.path == path; });
}

std::string OwnerOf(const std::vector<Claim>& claims) {
  const auto whole =
      std::ranges::find_if(claims, [](const Claim& one) { return one.route.path.empty(); });
  return model::StackOf(*(whole != claims.end() ? *whole : claims.front()).service);
}

std::vector<std::string> DomainTable::Put(const ServicePtr& service) {
  // Remember the earlier mesh ports. If the label names a new port, the old tasks keep serving at
  // the earlier mesh port until the allocator has updated the service.
  std::map<std::string, std::uint16_t> earlier;
  for (const std::string& host : hosts_of_services_[service->id()]) {
    for (const Claim& claim : hosts_.at(host)) {
      if (claim.service->id() == service->id())
        earlier[domains::UrlOf(claim.route)] = claim.mesh_port;
    }
  }
  std::vector<std::string> changed = Remove(service->id());
  const std::string* label = domains::LabelOf(service->spec());
  if (label == nullptr) return changed;
  if (!domains::Parse(*label).ok()) unreadable_[service->id()] = service;
  for (const domains::Route& route : domains::RoutesOf(service->spec())) {
    Claim claim{route, service, mesh::MeshPortOf(*service, route.port)};
    for (const auto& [target, number] : mesh::MeshPortsOf(service->endpoint())) {
      if (claim.mesh_port == 0 && number == earlier[domains::UrlOf(route)])
        claim.mesh_port = number;
    }
    std::vector<Claim>& claims = hosts_[route.host];
    claims.insert(std::ranges::upper_bound(claims, AgeOf(claim), {}, AgeOf), claim);
    hosts_of_services_[service->id()].push_back(route.host);
    changed.push_back(route.host);
  }
  return changed;
}

std::vector<std::string> DomainTable::HostsOf(const std::string& service_id) const {
  const auto found = hosts_of_services_.find(service_id);
  return found == hosts_of_services_.end() ? std::vector<std::string>() : found->second;
}

std::vector<std::string> DomainTable::Remove(const std::string& service_id) {
  unreadable_.erase(service_id);
  auto removed = hosts_of_services_.extract(service_id);
  if (!removed) return {};
  for (const std::string& host : removed.mapped()) {
    std::vector<Claim>& claims = hosts_[host];
    std::erase_if(claims, [&](const Claim& claim) { return claim.service->id() == service_id; });
    if (claims.empty()) hosts_.erase(host);
  }
  return std::move(removed.mapped());
}

}  // namespace swarm::gateway
