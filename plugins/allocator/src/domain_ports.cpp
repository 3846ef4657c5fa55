#include "domain_ports.h"
#include "mesh/ports.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace swarm::allocator {

using mesh::kFirstMeshPort;
using mesh::kLastMeshPort;

namespace {

Status NoMeshPortIsFree() {
  return {Code::kResourceExhausted,
          "no port from 30000 to 32767 is free for the service's domains; remove other domains, or "
          "published ports in that range"};
}

}  // namespace

Result<mesh::MeshPorts> DomainPorts::Allocate(const pb::Service& service) {
  const auto targets = domains::TargetsOf(service.spec());
  if (targets.empty()) FreeService(service.id());
  NoteHostPorts(service);
  if (targets.empty()) return mesh::MeshPorts();
  mesh::MeshPorts& held = ports_[service.id()];
  // If a domain's target port changes, its mesh port stays, so old and new tasks serve during the
  // update.
  const auto routes = domains::RoutesOf(service.spec());
  for (const domains::Route& old : std::exchange(routes_[service.id()], routes)) {
    const auto now = std::ranges::find(routes, domains::UrlOf(old), domains::UrlOf);
    if (now == routes.end() || targets.contains(old.port) || held.contains(now->port)) continue;
    if (const auto number = held.extract(old.port)) held.emplace(now->port, number.mapped());
  }
  std::erase_if(held, [&](const auto& port) {
    if (targets.contains(port.first)) return false;
    numbers_.Free(port.second);
    return true;
  });
  SWARM_RETURN_IF_ERROR(MoveForProtection(service, &held));
  const bool is_open = protections_.at(service.id()).IsOpen();
  for (const std::uint16_t target : targets) {
    if (held.contains(target)) continue;
    // A service whose domains are protected (by a password or a list of allowed clients) reuses no
    // port of its tasks: an HAProxy may still have an unprotected route to that port.
    std::uint16_t number = is_open ? ReuseTaskPort(service.id(), target) : 0;
    if (number == 0) number = TakeUnusedPort(service, target);
    if (number == 0) return NoMeshPortIsFree();
    held.emplace(target, number);
  }
  return held;
}

// Moves the service to new ports if its domains need more protection than its present ports had
// (see domains::ProtectionOfPorts). A service that becomes unprotected again returns to the ports
// of its older tasks, so that a rollback need not replace them.
Status DomainPorts::MoveForProtection(const pb::Service& service, mesh::MeshPorts* held) {
  const domains::Protection wanted = domains::ProtectionOf(service.spec());
  domains::Protection& known = protections_.try_emplace(service.id(), wanted).first->second;
  const bool opens = wanted.IsOpen() && !known.IsOpen();
  for (auto& [target, number] : *held) {
    if (!opens && known.Covers(wanted)) break;
    const std::uint16_t next =
        opens ? ReuseTaskPort(service.id(), target) : TakeUnusedPort(service, target);
    if (next == 0 && !opens) return NoMeshPortIsFree();
    if (next != 0) numbers_.Free(std::exchange(number, next));
  }
  known = wanted;
  return Status::Ok();
}

// Reuses a port that the service's tasks already have, so that they need not be replaced.
std::uint16_t DomainPorts::ReuseTaskPort(const std::string& service_id, std::uint16_t target) {
  for (const auto& [use, count] : uses_) {
    const auto& [number, its_service, its_target] = use;
    if (its_target == target && its_service == service_id && numbers_.Take(number)) return number;
  }
  return 0;
}

std::uint16_t DomainPorts::TakeUnusedPort(const pb::Service& service, std::uint16_t target) {
  // Begin the search at a number that every leader computes alike, so that the service tends to get
  // its former port again. That matters after a Docker Engine has led: it drops the mesh ports from
  // services and tasks, while nodes still route them.
  constexpr std::size_t kCount = kLastMeshPort - kFirstMeshPort + 1;
  std::string seed = service.id() + std::to_string(target);
  // A protected service must not get back a port that it had while it was unprotected.
  if (!domains::ProtectionOf(service.spec()).IsOpen())
    seed += "/" + std::to_string(service.spec_version().index());
  const std::size_t start = std::hash<std::string>()(seed) % kCount;
  for (std::size_t i = 0; i < kCount; ++i) {
    const auto number = static_cast<std::uint16_t>(kFirstMeshPort + (start + i) % kCount);
    const auto use = uses_.lower_bound({number, "", 0});
    if (use != uses_.end() && std::get<0>(use->first) == number) continue;
    if (numbers_.Take(number)) return number;
  }
  return 0;
}

void DomainPorts::Restore(const pb::Service& service) {
  NoteHostPorts(service);
  mesh::MeshPorts ports = mesh::MeshPortsOf(service.endpoint());
  if (ports.empty()) return;
  ports_[service.id()] = std::move(ports);
  routes_[service.id()] = domains::RoutesOf(service.spec());
  // An earlier release recorded no protection for its ports. Assume the spec's protection, so that
  // the ports stay and an upgrade restarts no task.
  protections_[service.id()] = domains::ProtectionOfPorts(service.endpoint())
                                   .value_or(domains::ProtectionOf(service.spec()));
}

void DomainPorts::Resume() {
  for (auto& [id, ports] : ports_) {
    std::erase_if(ports, [this](const auto& port) { return !numbers_.Take(port.second); });
  }
}

bool DomainPorts::FreeService(const std::string& id) {
  SetUses(id, {});
  routes_.erase(id);
  protections_.erase(id);
  const auto held = ports_.extract(id);
  if (!held) return false;
  for (const auto& [target, number] : held.mapped()) numbers_.Free(number);
  return true;
}

void DomainPorts::NoteTask(const std::string& id, const std::string& service_id,
                           const pb::Endpoint& endpoint) {
  std::vector<Use> uses;
  for (const auto& [target, number] : mesh::MeshPortsOf(endpoint)) {
    uses.emplace_back(number, service_id, target);
  }
  SetUses(id, std::move(uses));
}

void DomainPorts::NoteHostPorts(const pb::Service& service) {
  std::vector<Use> uses;
  for (const pb::PortConfig& port : service.spec().endpoint().ports()) {
    if (port.publish_mode() == pb::PortConfig::HOST && port.protocol() == pb::PortConfig::TCP &&
        port.published_port() >= kFirstMeshPort && port.published_port() <= kLastMeshPort) {
      uses.emplace_back(port.published_port(), service.id(), 0);
    }
  }
  SetUses(service.id(), std::move(uses));
}

void DomainPorts::SetUses(const std::string& user, std::vector<Use> uses) {
  if (const auto before = uses_of_.extract(user)) {
    for (const Use& use : before.mapped()) {
      if (--uses_[use] == 0) uses_.erase(use);
    }
  }
  for (const Use& use : uses) ++uses_[use];
  if (!uses.empty()) uses_of_.emplace(user, std::move(uses));
}

}  // namespace swarm::allocator
