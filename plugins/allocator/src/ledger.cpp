#include "ledger.h"
#include "mesh/ports.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

namespace swarm::allocator {
namespace {

using google::protobuf::util::MessageDifferencer;

// Networks at the service instead of its tasks: deprecated, but services of old clients have them.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
const auto& OldNetworks(const pb::ServiceSpec& spec) { return spec.networks(); }
#pragma GCC diagnostic pop

bool UsesDnsRoundRobin(const pb::Service& service) {
  return service.spec().endpoint().mode() == pb::EndpointSpec::DNSRR;
}

Status WaitFor(const std::string& network, const std::string& why) {
  return {Code::kUnavailable, "waiting for network " + network + ": " + why};
}

std::string NameOf(const pb::Network& network) { return network.spec().annotations().name(); }

Status NoIngress() {
  return {Code::kUnavailable, "ingress network is missing: create one, or publish in host mode"};
}

Status NoIngressForDomains() {
  return {Code::kUnavailable, "ingress network is missing: create one, or remove swarm.domain"};
}

// A task on the host's network cannot be on another one. A Docker Engine may have accepted the
// label there, and the task must still run.
bool ServesDomains(const pb::ServiceSpec& spec, const Reader& reader) {
  return !domains::TargetsOf(spec).empty() &&
         std::ranges::none_of(NetworksOf(spec), [&reader](const auto& config) {
           const auto network = reader.Get<pb::Network>(config.target());
           return network && NameOf(*network) == "host";
         });
}

const pb::Endpoint::VirtualIP* FindVip(const pb::Endpoint& endpoint, const std::string& network) {
  for (const auto& vip : endpoint.virtual_ips()) {
    if (vip.network_id() == network) return &vip;
  }
  return nullptr;
}

bool SameSpec(const pb::Service& service) {
  return service.spec().has_endpoint() == service.endpoint().has_spec() &&
         MessageDifferencer::Equals(service.spec().endpoint(), service.endpoint().spec());
}

}  // namespace

std::vector<pb::NetworkAttachmentConfig> NetworksOf(const pb::ServiceSpec& spec) {
  const auto& networks = spec.task().networks();
  const auto& chosen = networks.empty() ? OldNetworks(spec) : networks;
  return {chosen.begin(), chosen.end()};
}

std::shared_ptr<const pb::Network> Ledger::Ingress(const Reader& reader) {
  // Asked for every task that publishes a port.
  std::shared_ptr<const pb::Network> found = reader.Get<pb::Network>(ingress_);
  if (found && IsIngress(*found)) return found;
  found = nullptr;
  // A table without this query would be a defect of the store; no network is the safe reading.
  (void)reader.ForEach<pb::Network>(By::All(),
                                    [&found](std::shared_ptr<const pb::Network> network) {
                                      if (IsIngress(*network)) found = std::move(network);
                                      return found == nullptr;
                                    });
  if (found) ingress_ = found->id();
  return found;
}

Status Ledger::RestoreAddress(const std::string& network, const std::string& address, Held* held) {
  if (address.empty() || !networks_.Knows(network) || networks_.IsLocal(network)) {
    return Status::Ok();
  }
  const auto taken = networks_.TakeAddress(network, address);
  if (taken.ok()) held->emplace_back(network, *taken);
  return taken.status();
}

bool Ledger::ReserveAddresses(const std::string& service_id, const pb::ServiceSpec& spec) {
  Held now;
  for (const pb::NetworkAttachmentConfig& use : spec.task().networks()) {
    if (!use.addresses().empty()) now.emplace_back(use.target(), use.addresses(0));
  }
  auto entry = reservations_.extract(service_id);
  const Held before = entry ? std::move(entry.mapped()) : Held();
  for (const auto& [network, address] : before) networks_.Unreserve(network, address);
  for (const auto& [network, address] : now) networks_.Reserve(network, address);
  const bool gave_up = !before.empty() && before != now;
  if (!now.empty()) reservations_[service_id] = std::move(now);
  return gave_up;
}

Status Ledger::RestoreService(const pb::Service& service) {
  ReserveAddresses(service.id(), service.spec());
  Held held;
  Status wrong;
  for (const auto& vip : service.endpoint().virtual_ips()) {
    const Status status = RestoreAddress(vip.network_id(), vip.addr(), &held);
    if (!status.ok()) wrong = status;
  }
  if (!held.empty()) services_[service.id()] = std::move(held);
  domain_ports_.Restore(service);
  if (!ports_.Restore(service))
    wrong = {Code::kAlreadyExists, "one of its ports is in use by another service"};
  return wrong;
}

Status Ledger::RestoreTask(const swarm::Task& task) {
  if (!task.extras) return Status::Ok();
  if (task.endpoint) domain_ports_.NoteTask(task.id, task.service_id, *task.endpoint);
  Held held;
  Status wrong;
  for (const auto& attachment : task.extras->networks) {
    if (attachment.addresses().empty()) continue;
    const Status status = RestoreAddress(attachment.network().id(), attachment.addresses(0), &held);
    if (!status.ok()) wrong = status;
  }
  if (!held.empty()) tasks_[task.id] = std::move(held);
  return wrong;
}

Status Ledger::RestoreNode(const pb::Node& node) {
  Held held;
  Status wrong;
  for (const auto& attachment : node.attachments()) {
    if (attachment.addresses().empty()) continue;
    const Status status = RestoreAddress(attachment.network().id(), attachment.addresses(0), &held);
    if (!status.ok()) wrong = status;
  }
  if (!held.empty()) nodes_[node.id()] = std::move(held);
  return wrong;
}

void Ledger::Resume() {
  networks_.Resume();
  ports_.Resume();
  domain_ports_.Resume();
}

Result<std::vector<std::string>> Ledger::VirtualNetworks(const pb::Service& service,
                                                         const Reader& reader) {
  std::vector<std::string> wanted;
  if (UsesDnsRoundRobin(service)) return wanted;
  if (PublishesIngress(service.spec())) {
    const auto ingress = Ingress(reader);
    if (!ingress) return NoIngress();
    wanted.push_back(ingress->id());
  }
  for (const auto& network : NetworksOf(service.spec())) wanted.push_back(network.target());
  for (const std::string& id : wanted) {
    const auto network = reader.Get<pb::Network>(id);
    if (!network) return WaitFor(id, "there is no such network");
    if (!IsAllocated(*network) || !networks_.Knows(id)) {
      return WaitFor(NameOf(*network), "it has no addresses yet");
    }
  }
  return wanted;
}

Status Ledger::TakeVirtualIps(const pb::Service& service, const std::vector<std::string>& wanted,
                              const Reader& reader, pb::Endpoint* endpoint) {
  const auto& before = services_[service.id()];
  const auto holds = [&before](const pb::Endpoint::VirtualIP& vip) {
    return std::find(before.begin(), before.end(), std::pair(vip.network_id(), vip.addr())) !=
           before.end();
  };
  for (const auto& vip : service.endpoint().virtual_ips()) {
    const bool is_wanted =
        std::find(wanted.begin(), wanted.end(), vip.network_id()) != wanted.end();
    const bool is_right = networks_.IsLocal(vip.network_id()) ? vip.addr().empty() : holds(vip);
    if (is_wanted && is_right) *endpoint->add_virtual_ips() = vip;
  }
  Held fresh;
  for (const std::string& id : wanted) {
    if (FindVip(*endpoint, id)) continue;
    auto address = networks_.TakeAddress(id, "");
    if (!address.ok()) {
      Give(fresh);
      return WaitFor(NameOf(*reader.Get<pb::Network>(id)), address.status().message());
    }
    auto* vip = endpoint->add_virtual_ips();
    vip->set_network_id(id);
    vip->set_addr(*address);
    if (!address->empty()) fresh.emplace_back(id, *std::move(address));
  }
  return Status::Ok();
}

Result<std::optional<pb::Endpoint>> Ledger::Service(const pb::Service& service,
                                                    const Reader& reader) {
  const pb::ServiceSpec& spec = service.spec();
  SWARM_ASSIGN_OR_RETURN(const mesh::MeshPorts for_domains, domain_ports_.Allocate(service));
  const bool asks = !spec.endpoint().ports().empty() || !for_domains.empty() ||
                    (!UsesDnsRoundRobin(service) && !NetworksOf(spec).empty());
  // What asks for nothing and has nothing is not written to.
  if (!asks && !service.has_endpoint()) return std::optional<pb::Endpoint>();
  SWARM_ASSIGN_OR_RETURN(const auto wanted, VirtualNetworks(service, reader));
  pb::Endpoint endpoint;
  if (spec.has_endpoint()) *endpoint.mutable_spec() = spec.endpoint();
  mesh::SetMeshPorts(for_domains, &endpoint);
  // An upgrade writes no service, so the ports of an earlier release stay without this record.
  if (!for_domains.empty() && (domains::ProtectionOfPorts(service.endpoint()) ||
                               for_domains != mesh::MeshPortsOf(service.endpoint())))
    domains::SetProtectionOfPorts(domains::ProtectionOf(spec), &endpoint);
  SWARM_RETURN_IF_ERROR(TakeVirtualIps(service, wanted, reader, &endpoint));
  Held now;
  for (const auto& vip : endpoint.virtual_ips()) {
    if (!vip.addr().empty()) now.emplace_back(vip.network_id(), vip.addr());
  }
  Held& held = services_[service.id()];
  const auto only_in = [](const Held& a, const Held& b) {
    Held out;
    for (const auto& one : a) {
      if (std::find(b.begin(), b.end(), one) == b.end()) out.push_back(one);
    }
    return out;
  };
  if (SameSpec(service) && PortsFit(service)) {
    *endpoint.mutable_ports() = service.endpoint().ports();
  } else {
    auto ports = ports_.Allocate(service);
    if (!ports.ok()) {
      Give(only_in(now, held));
      return ports.status();
    }
    endpoint.mutable_ports()->Assign(ports->begin(), ports->end());
  }
  Give(only_in(held, now));
  held = std::move(now);
  if (held.empty()) services_.erase(service.id());
  if (service.has_endpoint() && MessageDifferencer::Equals(endpoint, service.endpoint())) {
    return std::optional<pb::Endpoint>();
  }
  // Another endpoint than before: an address or a port of the old one may be free now.
  freed_ = freed_ || service.has_endpoint();
  return std::optional<pb::Endpoint>(std::move(endpoint));
}

Result<std::vector<pb::NetworkAttachment>> Ledger::Wanted(const swarm::Task& task,
                                                          const pb::Service* service,
                                                          const Reader& reader) {
  std::vector<pb::NetworkAttachment> out;
  const bool publishes = service && PublishesIngress(service->spec());
  if (publishes || (service && ServesDomains(service->spec(), reader))) {
    const auto ingress = Ingress(reader);
    if (!ingress) return publishes ? NoIngress() : NoIngressForDomains();
    *out.emplace_back().mutable_network() = *ingress;
  }
  std::vector<pb::NetworkAttachmentConfig> configs(task.spec->networks().begin(),
                                                   task.spec->networks().end());
  if (configs.empty() && service) {
    const auto& old = OldNetworks(service->spec());
    configs.assign(old.begin(), old.end());
  }
  for (const auto& config : configs) {
    const auto network = reader.Get<pb::Network>(config.target());
    if (!network) return WaitFor(config.target(), "there is no such network");
    auto& attachment = out.emplace_back();
    *attachment.mutable_network() = *network;
    *attachment.mutable_aliases() = config.aliases();
    *attachment.mutable_addresses() = config.addresses();
    *attachment.mutable_driver_attachment_opts() = config.driver_attachment_opts();
  }
  for (const auto& attachment : out) {
    if (!IsAllocated(attachment.network()) || !networks_.Knows(attachment.network().id())) {
      return WaitFor(NameOf(attachment.network()), "it has no addresses yet");
    }
  }
  return out;
}

Result<std::vector<pb::NetworkAttachment>> Ledger::Task(const swarm::Task& task,
                                                        const pb::Service* service,
                                                        const Reader& reader) {
  // A leader before this one had begun with it.
  if (tasks_.contains(task.id) && task.extras && !task.extras->networks.empty()) {
    return task.extras->networks;
  }
  FreeTask(task.id);
  SWARM_ASSIGN_OR_RETURN(auto attachments, Wanted(task, service, reader));
  Held held;
  for (auto& attachment : attachments) {
    const std::string preferred =
        attachment.addresses().empty() ? std::string() : attachment.addresses(0);
    // Each node manages the addresses of such a network, and gets a fixed address as it is.
    if (networks_.IsLocal(attachment.network().id())) continue;
    const auto asked = ParseEither(preferred);
    const bool is_denied =
        !service && asked && networks_.IsReserved(attachment.network().id(), *asked);
    auto address = is_denied
                       ? Result<std::string>(Status(Code::kResourceExhausted,
                                                    "its address " + preferred + " is reserved"))
                       : networks_.TakeAddress(attachment.network().id(), preferred);
    if (!address.ok()) {
      Give(held);
      return WaitFor(NameOf(attachment.network()), address.status().message());
    }
    attachment.clear_addresses();
    if (address->empty()) continue;
    attachment.add_addresses(*address);
    held.emplace_back(attachment.network().id(), *std::move(address));
  }
  if (!held.empty()) tasks_[task.id] = std::move(held);
  return attachments;
}

std::vector<pb::NetworkAttachment> Ledger::Node(const pb::Node& node,
                                                const std::set<std::string>& needed,
                                                const Reader& reader,
                                                std::set<std::string>* short_of) {
  const Held before = nodes_[node.id()];
  std::vector<pb::NetworkAttachment> out;
  Held now;
  std::set<std::string> open = needed;
  for (const auto& attachment : node.attachments()) {
    const std::string& id = attachment.network().id();
    if (attachment.addresses().empty() || !open.contains(id)) continue;
    const std::pair<std::string, std::string> held(id, attachment.addresses(0));
    if (std::find(before.begin(), before.end(), held) == before.end()) continue;
    open.erase(id);
    out.push_back(attachment);
    now.push_back(held);
  }
  for (const auto& held : before) {
    if (std::find(now.begin(), now.end(), held) == now.end()) {
      networks_.FreeAddress(held.first, held.second);
      freed_ = true;
    }
  }
  for (const std::string& id : open) {
    const auto network = reader.Get<pb::Network>(id);
    if (!network || !IsAllocated(*network) || networks_.IsLocal(id)) continue;
    // An attachment without address crashes engines: rather none at all.
    auto address = networks_.TakeAddress(id, "");
    if (!address.ok()) {
      short_of->insert(NameOf(*network));
      continue;
    }
    auto& attachment = out.emplace_back();
    *attachment.mutable_network() = *network;
    attachment.add_addresses(*address);
    now.emplace_back(id, *std::move(address));
  }
  if (now.empty()) {
    nodes_.erase(node.id());
  } else {
    nodes_[node.id()] = std::move(now);
  }
  return out;
}

void Ledger::Give(const Held& held) {
  for (const auto& [network, address] : held) networks_.FreeAddress(network, address);
}

bool Ledger::Free(Holders* holders, const std::string& id) {
  const auto found = holders->find(id);
  if (found == holders->end()) return false;
  Give(found->second);
  const bool any = !found->second.empty();
  holders->erase(found);
  return any;
}

bool Ledger::FreeNetwork(const std::string& id) {
  if (!networks_.Knows(id)) return false;
  for (Holders* holders : {&services_, &tasks_, &nodes_}) {
    for (auto& [owner, held] : *holders) {
      std::erase_if(held, [&](const auto& one) {
        // Another network may share the subnet.
        if (one.first == id) networks_.FreeAddress(id, one.second);
        return one.first == id;
      });
    }
  }
  networks_.Free(id);
  return true;
}

bool Ledger::FreeService(const std::string& id) {
  const bool had_ports = ports_.Free(id);
  const bool had_domains = domain_ports_.FreeService(id);
  const bool had_reserved = ReserveAddresses(id, pb::ServiceSpec());
  return Free(&services_, id) || had_ports || had_domains || had_reserved;
}

void Ledger::NotePorts(const swarm::Task& task, const pb::Endpoint& endpoint) {
  domain_ports_.NoteTask(task.id, task.service_id, endpoint);
}

bool Ledger::FreeTask(const std::string& id) {
  domain_ports_.FreeTask(id);
  return Free(&tasks_, id);
}

bool Ledger::FreeNode(const std::string& id) { return Free(&nodes_, id); }

}  // namespace swarm::allocator
