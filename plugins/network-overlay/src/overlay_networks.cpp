// Turns the gossip records of all nodes about the networks' tasks into kernel rules and DNS names.
#include <algorithm>
#include <utility>

#include "addresses.h"
#include "conditions/node_report.h"
#include "overlay.h"
#include "records.h"
#include "swarm/bind.h"

namespace swarm::network_overlay {
namespace {

// Records come in bursts, as when a service is updated. This delay lets one change of the rules
// cover a whole burst.
constexpr Duration kBurstDelay = std::chrono::milliseconds(5);
// A change costs one nftables transaction per task of the node. So after a change, the node pauses
// for this many times as long as the change took. The next change covers all tasks that have come
// or gone meanwhile.
constexpr int kPauseFactor = 4;
constexpr Duration kLongestPause = std::chrono::milliseconds(250);
// Flushing tracked connections is slow however few addresses are gone, so it is batched.
constexpr Duration kFlushDelay = std::chrono::seconds(1);

// Above this many endpoints, the limits of ARP and NDP entries are raised. By default the kernel
// keeps only 1,024 entries, for all namespaces together.
constexpr std::size_t kManyEndpoints = 100;

constexpr int kLongerIpv6Header = 20;

bool LeadsToOtherNodes(const PublishedService& service) {
  return std::ranges::any_of(service.tasks, [](const PublishedTask& task) {
    return task.ready && task.gateway_address.empty();
  });
}

}  // namespace

Overlay::Network& Overlay::AddNetwork(const OverlayNetwork& network) {
  const auto [entry, fresh] = networks_.try_emplace(network.id);
  if (!fresh) return entry->second;
  entry->second.network = network;
  if (!network.ingress) names_.SetNetwork(network.id, network.name);
  UseNameLists(entry->second);
  if (exchange_) exchange_->Attach(network.id);
  return entry->second;
}

int Overlay::MtuOf(const Network& network) const {
  return network.network.mtu - (IsIpv6(TunnelAddress()) ? kLongerIpv6Header : 0);
}

Status Overlay::Install(Network& network) {
  if (network.installed) return Status::Ok();
  OverlayNetwork here = network.network;
  here.mtu = MtuOf(network);
  SWARM_RETURN_IF_ERROR(switch_->SetNetwork(here));
  network.installed = true;
  for (const RemotePeer& peer : network.peers.Owners(members_)) {
    SWARM_RETURN_IF_ERROR(switch_->SetPeer(network.network.id, peer));
  }
  return Status::Ok();
}

void Overlay::DropNetwork(const std::string& id) {
  const auto network = networks_.extract(id);
  if (network.empty()) return;
  if (exchange_) exchange_->Detach(id);
  names_.RemoveNetwork(id);
  if (network.mapped().installed) switch_->RemoveNetwork(id);
}

std::vector<std::string> Overlay::ListPeers(const std::string& network_id) const {
  const auto network = networks_.find(network_id);
  if (network == networks_.end()) return {};
  std::set<std::string> nodes = {TunnelAddress()};
  for (const RemotePeer& peer : network->second.peers.Owners(members_)) nodes.insert(peer.node);
  return {nodes.begin(), nodes.end()};
}

void Overlay::OnNews(const RecordNews& news) {
  const auto found = networks_.find(news.record.network);
  if (stopped_ || found == networks_.end() || news.record.owner == former_name_) return;
  Network& network = found->second;
  NoteRecord(network, news);
  if (!network.network.ingress) names_.ExpireStale(kStaleAfterFirstRecord);
  if (news.record.table == kPeerTable) return OnPeer(network, news);
  if (news.record.table == kNodeTable) {
    network.swarmds.erase(news.record.key);
    if (!news.gone && ParseAddress(news.record.value)) {
      network.swarmds[news.record.key] = news.record;
    }
    return ScheduleRulesUpdate(network);
  }
  if (news.record.table != kEndpointTable) return;
  if (news.gone) return RemoveEndpoint(network, news.record.key);
  auto endpoint = DecodeEndpoint(news.record);
  if (!endpoint.ok()) {
    parts_.log.Warn("Another node sent an invalid record of a task",
                    {{"network", network.network.name}, {"error", endpoint.status().message()}});
    return;
  }
  SetEndpoint(network, *std::move(endpoint));
}

// The records of a dead member stay for a while, because it may only be restarting. Meanwhile the
// tasks of other nodes are preferred.
void Overlay::OnMember(const gossip::KnownMember& member) {
  if (member.alive && !member.suspect && parts_.answers) parts_.answers(member.address);
  if (member.alive && !stopped_) switch_->AdmitMember(member.address);
  StartResyncTimer(member);
  const bool changed = members_.Note(member);
  parts_.describe(conditions::NodeFact::kMembers, members_.MemberListLabel(address_));
  if (!changed) return;
  if (const auto ingress = networks_.find(ingress_); path_monitor_ && ingress != networks_.end())
    path_monitor_->SetPeers(OtherNodes(ingress->second));
  std::vector<std::string> addresses;
  for (auto& [id, network] : networks_) {
    std::vector<Endpoint> theirs;
    for (const auto& [key, endpoint] : network.endpoints) {
      if (endpoint.member == member.name) theirs.push_back(endpoint);
    }
    for (Endpoint& endpoint : theirs) {
      addresses.push_back(endpoint.address);
      SetEndpoint(network, std::move(endpoint));
    }
    for (const std::string& address : network.peers.Contested()) ResolveClaims(network, address);
  }
  if (member.alive || stopped_) return;
  // Flush the UDP flows to the dead member's tasks, so that their senders get other tasks. TCP
  // connections stay, because the member's tasks may still run.
  ApplyChanges();
  switch_->ForgetConnections(addresses, links::Connections::kUdp);
}

// If another node has withdrawn a task, confirm only after the rules are updated, because that node
// stops the task once all nodes have confirmed.
void Overlay::OnSpread(std::uint64_t id) {
  auto confirm = [this, id] {
    if (exchange_) exchange_->ConfirmSpread(id);
  };
  withdrawal_pending_ ? AfterChanges(confirm) : confirm();
}

void Overlay::OnPeer(Network& network, const RecordNews& news) {
  if (const auto old = network.peers.Remove(news.record.key)) {
    Route(network, *old);
    ResolveClaims(network, old->address);
  }
  if (news.gone) return;
  const auto peer = DecodePeer(news.record.value);
  const bool fits = peer.ok() && std::any_of(network.network.subnets.begin(),
                                             network.network.subnets.end(), [&](const Subnet& one) {
                                               return Contains(one.prefix, peer->address);
                                             });
  if (!fits) {
    parts_.log.Warn("Another node sent an invalid location of a task",
                    {{"network", network.network.name},
                     {"error", peer.ok() ? "the address is outside of the network: " + peer->address
                                         : peer.status().message()}});
    return;
  }
  network.peers.Set(news.record.key, news.record.owner, *peer);
  if (network.network.ingress || network.virtual_ips.contains(WithoutPrefix(peer->address))) {
    ScheduleRulesUpdate(network);
  }
  if (network.peers.ClaimsOf(peer->address).size() > 1)
    return ResolveClaims(network, peer->address);
  Route(network, *peer);
}

// Resolves an address that several tasks claim, or claimed until now. Only its owner gets packets,
// names and connections.
void Overlay::ResolveClaims(Network& network, const std::string& address) {
  const std::vector<RemotePeer> claims = network.peers.ClaimsOf(address);
  if (claims.empty()) return;
  for (const RemotePeer& claim : claims) Route(network, claim);
  const std::string plain = WithoutPrefix(address);
  std::vector<Endpoint> changed;
  for (const auto& [id, endpoint] : network.endpoints) {
    if (endpoint.address == plain &&
        endpoint.outranked != network.peers.IsOutranked(plain, endpoint.member, members_)) {
      changed.push_back(endpoint);
    }
  }
  for (Endpoint& endpoint : changed) SetEndpoint(network, std::move(endpoint));
  if (!network.network.ingress) return;
  ScheduleRulesUpdate(network);
  ReconcileSoon();
}

bool Overlay::HasIngressAddress(const Task& task) const {
  if (!task.plan.ingress || task.AddressForPorts().empty()) return false;
  const auto ingress = networks_.find(task.plan.ingress->network.id);
  return ingress != networks_.end() &&
         !ingress->second.peers.IsOutranked(task.plan.ingress->address, "", members_);
}

// Tells the kernel which node has the address of `changed`, after its record was added or removed.
void Overlay::Route(const Network& network, const RemotePeer& changed) {
  if (!network.installed) return;
  const auto owner = network.peers.Owner(changed.address, members_);
  if (!owner) return switch_->RemovePeer(network.network.id, changed);
  if (const Status set = switch_->SetPeer(network.network.id, *owner); !set.ok()) {
    parts_.log.Warn("A task on another node cannot be reached",
                    {{"address", owner->address}, {"error", set.message()}});
  }
}

void Overlay::SetEndpoint(Network& network, Endpoint endpoint) {
  endpoint.lost = members_.IsLost(endpoint.member);
  endpoint.doubtful = members_.IsDoubtful(endpoint.member);
  endpoint.outranked = network.peers.IsOutranked(endpoint.address, endpoint.member, members_);
  withdrawal_pending_ |= !endpoint.ready;
  if (!network.network.ingress) names_.Set(endpoint);
  // The name resolves to the virtual IP from now on. If the IP has no rules or no task yet, the
  // update is urgent: a connection would hang or be refused.
  const auto known = network.virtual_ips.find(endpoint.virtual_ip);
  const bool new_virtual_ip =
      !network.network.ingress && !endpoint.virtual_ip.empty() &&
      (known == network.virtual_ips.end() ||
       ((endpoint.ready || endpoint.starting) && known->second.tasks.empty()));
  network.endpoints[endpoint.id] = std::move(endpoint);
  ScheduleRulesUpdate(network, new_virtual_ip);
}

void Overlay::RemoveEndpoint(Network& network, const std::string& id) {
  const auto endpoint = network.endpoints.extract(id);
  if (endpoint.empty()) return;
  const Endpoint& gone = endpoint.mapped();
  // The member may be unknown: this node forgets all members first when its own address changes.
  const auto member = members_.all().find(gone.member);
  if (gone.lost && gone.ready && !gone.service_id.empty() && member != members_.all().end())
    network.lost_services[gone.service_id] = member->second.address;
  names_.Remove(network.network.id, id);
  FlushConnectionsSoon(gone.address);
  ScheduleRulesUpdate(network);
}

// Flushes the address's tracked connections. Otherwise UDP senders would keep sending to a task
// that is gone.
void Overlay::FlushConnectionsSoon(const std::string& address) {
  addresses_to_flush_.insert(address);
  if (flush_timer_) return;
  flush_timer_ = parts_.loop->After(kFlushDelay, [this] {
    flush_timer_.reset();
    auto gone = std::exchange(addresses_to_flush_, {});
    // Do not flush addresses that are in use again, by the same task's new record or by a new task.
    for (const auto& [id, network] : networks_) {
      for (const auto& [key, endpoint] : network.endpoints) gone.erase(endpoint.address);
    }
    if (switch_->open())
      switch_->ForgetConnections({gone.begin(), gone.end()}, links::Connections::kAll);
  });
}

void Overlay::ScheduleRulesUpdate(const Network& network, bool urgent) {
  changed_networks_.insert(network.network.id);
  if (apply_timer_ && (apply_is_urgent_ || !urgent)) return;
  apply_is_urgent_ = urgent;
  const Duration pause = next_apply_ - parts_.runtime.clock().SteadyNow();
  apply_timer_ = parts_.loop->After(urgent ? kBurstDelay : std::max(kBurstDelay, pause),
                                    [this] { ApplyChanges(); });
}

void Overlay::ApplyChanges() {
  apply_timer_.reset();
  if (changed_networks_.empty()) return;
  const SteadyTime began = parts_.runtime.clock().SteadyNow();
  for (const std::string& id : std::exchange(changed_networks_, {})) {
    const auto network = networks_.find(id);
    if (network == networks_.end()) continue;
    for (const std::string& old : Superseded(network->second.endpoints)) {
      RemoveEndpoint(network->second, old);
    }
    if (id == ingress_) {
      ApplyPublished();
    } else {
      ApplyVirtualIps(network->second);
    }
  }
  std::size_t endpoints = 0;
  for (const auto& [id, network] : networks_) endpoints += network.endpoints.size();
  if (endpoints > kManyEndpoints) Switch::AllowManyNeighbours(parts_.log);
  const SteadyTime now = parts_.runtime.clock().SteadyNow();
  next_apply_ = now + std::min<Duration>(kPauseFactor * (now - began), kLongestPause);
  std::set<std::string> announced;
  for (auto& [task_id, records] : std::exchange(unsent_records_, {})) {
    for (gossip::Record& record : records) {
      announced.insert(record.network);
      exchange_->Put(std::move(record));
    }
  }
  if (!announced.empty())
    exchange_->Spread({announced.begin(), announced.end()}, kSpreadLimit, [] {});
  if (!catching_up_) RunAfterChanges();
}

void Overlay::AfterChanges(Function<void()> done) {
  if (changed_networks_.empty() && !catching_up_) return done();
  after_changes_.push_back(std::move(done));
}

void Overlay::RunAfterChanges() {
  withdrawal_pending_ = false;
  for (auto& waiting : std::exchange(after_changes_, {})) waiting();
}

std::map<std::string, VirtualIp> Overlay::WantedVirtualIps(const Network& network) const {
  auto known = network.virtual_ips;
  // The address of a removed service may now belong to a task that has no endpoint yet.
  const auto release = [&](const std::string& address) {
    if (known.erase(address) > 0 && network.network.ipv6_subnet) {
      known.erase(Twin(*network.network.ipv6_subnet, address));
    }
  };
  for (const auto& [address, virtual_ip] : network.virtual_ips) {
    if (virtual_ip.tasks.empty() && !network.peers.ClaimsOf(address).empty()) release(address);
  }
  std::vector<const Endpoint*> local;
  for (const std::string& id : network.tasks) {
    const auto task = tasks_.find(id);
    if (task == tasks_.end()) continue;
    for (const PlannedNetwork& planned : task->second.plan.networks) {
      if (planned.network.id != network.network.id) continue;
      release(planned.endpoint.address);
      local.push_back(&planned.endpoint);
    }
  }
  for (const auto& [id, service] : network.listed) {
    known.try_emplace(service.virtual_ip);
    if (!service.virtual_ip6.empty()) known.try_emplace(service.virtual_ip6);
  }
  return VirtualIpsOf(network.endpoints, known, std::move(local));
}

void Overlay::ApplyVirtualIps(Network& network) {
  if (catching_up_) return;
  const auto before = std::exchange(network.virtual_ips, WantedVirtualIps(network));
  links::ElementChanges changes;
  for (const auto& [address, virtual_ip] : before) {
    if (!network.virtual_ips.contains(address)) ReplaceVirtualIp(virtual_ip, {}, changes);
  }
  for (const auto& [address, virtual_ip] : network.virtual_ips) {
    const auto old = before.find(address);
    const VirtualIp known = old == before.end() ? VirtualIp() : old->second;
    if (known != virtual_ip) ReplaceVirtualIp(known, virtual_ip, changes);
  }
  if (changes.empty()) return;
  for (const std::string& id : network.tasks) {
    const auto task = tasks_.find(id);
    if (task == tasks_.end() || task->second.gateway_address.empty()) continue;
    // If the change fails, rewrite all rules: a privileged task may have modified them.
    if (!switch_->ChangeInTask(id, changes).ok()) RenewTaskRules(task->second);
  }
}

// Returns the other nodes, each with its ingress address. An address on the ingress network counts
// as a node's if no task has it.
std::vector<ReachPeer> Overlay::OtherNodes(const Network& ingress) const {
  std::set<std::string> tasks;
  for (const auto& [id, endpoint] : ingress.endpoints) {
    if (!endpoint.service_id.empty()) tasks.insert(endpoint.address);
  }
  std::set<std::string> swarmds;
  // A swarmd's gossip address may differ from its tunnel address, so match it by its node record.
  std::set<std::string> lost_swarmds;
  for (const auto& [id, record] : ingress.swarmds) {
    swarmds.insert(record.value);
    if (members_.IsLost(record.owner)) lost_swarmds.insert(record.value);
  }
  std::set<std::string> living;
  std::set<std::string> doubtful;
  for (const auto& [name, member] : members_.all()) {
    if (member.alive) living.insert(member.address);
    if (member.alive && member.suspect) doubtful.insert(member.address);
  }
  std::map<std::string, std::string> nodes;
  for (const RemotePeer& peer : ingress.peers.Owners(members_)) {
    const std::string address = WithoutPrefix(peer.address);
    if (!tasks.contains(address)) nodes.emplace(peer.node, address);
    if (swarmds.contains(address)) nodes[peer.node] = address;
  }
  std::vector<ReachPeer> out;
  out.reserve(nodes.size());
  for (const auto& [node, address] : nodes) {
    const bool swarmd = swarmds.contains(address);
    const bool lost = swarmd && lost_swarmds.contains(address) && !living.contains(node);
    out.push_back({node, address, swarmd, lost, doubtful.contains(node)});
  }
  return out;
}

void Overlay::ApplyPublished() {
  if (catching_up_) return;
  std::vector<PublishedService> services;
  Uplink uplink;
  const auto ingress = networks_.find(ingress_);
  if (ingress != networks_.end()) {
    GatewayAddresses here;
    for (const auto& [id, task] : tasks_) {
      if (HasIngressAddress(task))
        here[WithoutPrefix(task.plan.ingress->address)] = task.AddressForPorts();
    }
    std::set<std::string> swarmds;
    std::set<std::string> nodes;  // a node that has moved has two records for a while
    for (const auto& [id, record] : ingress->second.swarmds) {
      swarmds.insert(record.owner);
      nodes.insert(record.value);
    }
    uplink.ingress_nodes.assign(nodes.begin(), nodes.end());
    for (auto& [id, endpoint] : ingress->second.endpoints) {
      if (!endpoint.member.empty()) endpoint.on_swarmd = swarmds.contains(endpoint.member);
    }
    services = PublishedBy(ingress->second.endpoints, here, ingress->second.ports);
    ingress->second.ports = services;
    uplink.ingress_subnet = ingress->second.network.subnets.front().prefix;
    uplink.ingress_address = WithoutPrefix(ingress->second.network.node_address);
  }
  saved_.SetIngressPorts(std::ranges::any_of(services, LeadsToOtherNodes));
  for (const auto& [id, task] : tasks_) {
    services.insert(services.end(), task.host_ports.begin(), task.host_ports.end());
  }
  // A node that is alone and publishes nothing needs nothing in the kernel.
  const bool alone = ingress == networks_.end() || ingress->second.peers.empty();
  if (services.empty() && alone && (!switch_ || !switch_->open())) return;
  Status set = OpenSwitch();
  if (set.ok() && ingress != networks_.end()) set = Install(ingress->second);
  if (set.ok()) {
    uplink.name = switch_->name();
    uplink.host_end = switch_->host_end();
    uplink.switch_end = switch_->switch_end();
    uplink.gateway_subnet = parts_.options.gateway_subnet;
    set = published_.Set(*switch_, uplink, services);
    parts_.describe(conditions::NodeFact::kPortsProblem, published_.Problem());
  }
  // A port that this node cannot open cannot be probed.
  const std::set<std::uint16_t> refused = published_.Refused(Protocol::kTcp);
  std::erase_if(services, [&refused](const PublishedService& service) {
    return !service.internal && refused.contains(service.published);
  });
  CheckTasksOf(services);
  if (set.ok() && exchange_ && ingress != networks_.end()) {
    if (!path_monitor_) StartPathMonitor(ingress->second);
    if (path_monitor_) path_monitor_->SetServices(services);
    if (path_monitor_) path_monitor_->SetPeers(OtherNodes(ingress->second));
  }
  if (!set.ok()) {
    parts_.log.Error("Published ports of services do not answer on this node",
                     {{"error", set.message()}});
  }
}

}  // namespace swarm::network_overlay
