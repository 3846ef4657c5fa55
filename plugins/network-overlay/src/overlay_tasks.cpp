// The tasks of this node: their connections, and the gossip records that announce them to other
// nodes.
#include <algorithm>
#include <array>
#include <utility>

#include "addresses.h"
#include "attachment/trusted_tasks.h"
#include "base/encoding.h"
#include "overlay.h"
#include "records.h"
#include "rules_text.h"
#include "swarm/bind.h"
#include "swarm/files.h"

namespace swarm::network_overlay {
namespace {

// The delay before a task is withdrawn. An update stops an old task as soon as its successor runs,
// and all nodes must learn of the successor first.
constexpr Duration kWithdrawalDelay = std::chrono::milliseconds(500);
// Nodes confirm a withdrawal once they have updated their rules. This timeout is for dead nodes.
constexpr Duration kWithdrawalTimeout = std::chrono::seconds(10);
// A grace period for clients that have just resolved the task's address or connected to it, and for
// Docker Engines, which confirm before they change their rules. The domain proxies rely on it too.
constexpr Duration kDrainTime = std::chrono::seconds(1);
// Connecting a task takes some milliseconds. A batch yields after this time, so that names and
// ports keep being updated while hundreds of tasks connect.
constexpr Duration kConnectSlice = std::chrono::milliseconds(50);

// Record IDs have 64 hexadecimal digits, like Docker's keys.
constexpr std::size_t kRecordIdBytes = 32;

// Returns the host's resolv.conf. With `behind_stub`, the stub of systemd-resolved is replaced by
// its upstream servers, for tasks that query name servers directly.
std::string HostResolvConf(FileSystem& files, bool behind_stub) {
  const auto own = ReadFile(files, "/etc/resolv.conf");
  if (!own.ok()) return "";
  if (!behind_stub || !own->contains("nameserver 127.0.0.53")) return *own;
  const auto upstream = ReadFile(files, "/run/systemd/resolve/resolv.conf");
  return upstream.ok() ? *upstream : *own;
}

bool ShareAnAddress(const TaskPlan& a, const TaskPlan& b) {
  const auto same = [](const PlannedNetwork& x, const PlannedNetwork& y) {
    return x.address == y.address && x.network.id == y.network.id;
  };
  return (a.ingress && b.ingress && same(*a.ingress, *b.ingress)) ||
         std::ranges::find_first_of(a.networks, b.networks, same) != a.networks.end();
}

TaskAddresses AddressesOf(const TaskPlan& plan, const std::string& at_gateway,
                          const std::string& name_server) {
  TaskAddresses out{.name_server = name_server, .at_gateway = at_gateway};
  if (!plan.networks.empty()) out.of_hostname = plan.networks.front().endpoint.address;
  for (const PlannedNetwork& planned : plan.networks) {
    if (planned.endpoint.address != at_gateway) continue;
    // A VPN in the task may take the default route, so the name server must be on a local network.
    out.name_server = planned.network.subnets.front().gateway;
    out.name_server_port = kNameServerPortOnNetworks;
    out.neighbours = planned.network.subnets.front().prefix;
  }
  return out;
}

}  // namespace

std::string Overlay::NewRecordId() {
  std::array<std::byte, kRecordIdBytes> bytes{};
  random_->Fill(bytes);
  return base::EncodeHex({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

void Overlay::Connect(ConnectRequest request, Function<void(Result<ConnectedTask>)> done) {
  if (stopped_) return done(Status(Code::kCancelled, "this node is stopping"));
  const std::string id = request.task.id();
  const bool on_overlay = HasOverlay(request.task);
  if (on_overlay && !overlay_support_.ok()) {
    return done(Status(Code::kFailedPrecondition,
                       "this node offers no overlay networks: " + overlay_support_.message()));
  }
  auto plan = PlanTask(request, HostResolvConf(parts_.runtime.files(), !on_overlay));
  if (!plan.ok()) return done(plan.status());
  const std::uint64_t inode = InodeOf(request.network_namespace);
  if (inode == 0) {
    return done(Status(Code::kNotFound,
                       "task " + id + " has no network namespace at " + request.network_namespace));
  }
  // Keep the store version that the task had at its first Connect. It is part of the gossip record
  // with the task's location, and Docker Engines mishandle a record that changes.
  if (!tasks_.contains(id)) {
    const std::uint64_t version = request.task.meta().version().index();
    if (Status taken = TakeAddresses(*plan, version); !taken.ok()) return done(std::move(taken));
    tasks_[id].saved.set_version(version);
  }
  Task& task = tasks_[id];
  if (task.saved.namespace_inode() != inode) task.gateway_address.clear();
  for (const PlannedNetwork& before : task.plan.networks) {
    const bool stays = std::ranges::any_of(plan->networks, [&before](const PlannedNetwork& now) {
      return now.network.id == before.network.id && now.address == before.address;
    });
    if (!stays) LeaveNetwork(task, before.network.id);
  }
  task.plan = *std::move(plan);
  task.saved.set_task(request.task.SerializeAsString());
  task.saved.set_network_namespace(request.network_namespace);
  task.saved.set_namespace_inode(inode);
  task.saved.mutable_names()->Assign(request.names.begin(), request.names.end());
  if (Status joined = Join(task); !joined.ok()) {
    RemoveTask(id);
    return done(std::move(joined));
  }
  auto enqueue = [this, id, done = std::move(done)]() mutable {
    batch_.connects.emplace_back(id, std::move(done));
    PostBatch();
  };
  if (!exchange_ || !on_overlay) return enqueue();
  // Wait for the records to spread. If the task's packets arrived first, the kernels of other nodes
  // would learn a wrong location for it.
  exchange_->Spread(NetworksOfTask(task), kSpreadLimit,
                    Bind(std::weak_ptr(parts_.loop), weak_from_this(), std::move(enqueue)));
}

// Managers reassign the addresses of a node that is down. The node's old tasks may still be
// stopping when it gets a new task with such an address. The task with the higher version wins:
// earlier tasks are disconnected, and a later task makes this call fail.
Status Overlay::TakeAddresses(const TaskPlan& plan, std::uint64_t version) {
  std::vector<std::string> earlier;
  for (const auto& [id, other] : tasks_) {
    if (!ShareAnAddress(plan, other.plan)) continue;
    if (version != 0 && other.saved.version() > version) {
      return {Code::kAlreadyExists,
              "the managers have given the address of task " + plan.task_id + " to task " + id};
    }
    earlier.push_back(id);
  }
  for (const std::string& id : earlier) RemoveTask(id);
  return Status::Ok();
}

// The batch runs after the calls that are already queued on the loop. There is no further delay.
void Overlay::PostBatch() {
  if (std::exchange(batch_.posted, true)) return;
  parts_.loop->Post(Bind(weak_from_this(), [this] {
    batch_.posted = false;
    RunBatch();
  }));
}

void Overlay::RunBatch() {
  // Unplug first, because a new task may have the address of a removed task.
  UnplugRemoved();
  // Names already resolve to the new virtual IPs, which a task may call as soon as it is connected.
  if (!batch_.connects.empty() && apply_timer_ && apply_is_urgent_) ApplyChanges();
  const SteadyTime end = parts_.runtime.clock().SteadyNow() + kConnectSlice;
  while (!batch_.connects.empty()) {
    auto [id, done] = std::move(batch_.connects.front());
    batch_.connects.pop_front();
    FinishConnect(id, std::move(done));
    const auto task = tasks_.find(id);
    const bool on_overlay = task != tasks_.end() && task->second.plan.OnOverlay();
    if (on_overlay && !stopped_ && parts_.runtime.clock().SteadyNow() > end) break;
  }
  if (!batch_.connects.empty()) PostBatch();
  UnplugRemoved();
  if (std::exchange(batch_.ports_changed, false)) ApplyPublished();
  for (auto& answer : std::exchange(batch_.answers, {})) answer();
}

void Overlay::FinishConnect(const std::string& task_id,
                            Function<void(Result<ConnectedTask>)> done) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end()) {
    return done(Status(Code::kCancelled, "task " + task_id + " was disconnected meanwhile"));
  }
  if (stopped_) return done(Status(Code::kCancelled, "this node is stopping"));
  const TaskPlan& plan = found->second.plan;
  const bool host_rules = !plan.host_ports.empty() || plan.ipv6;
  if (found->second.gateway_address.empty() && (plan.OnOverlay() || host_rules)) EndCatchingUp();
  ReleasePortsFor(task_id);
  auto connected = Plug(found->second);
  if (!connected.ok()) {
    RemoveTask(task_id);
  } else if (plan.standalone) {
    SetReady(found->second, true);
  } else if (announced_early_.erase(task_id) > 0) {
    Announce(task_id);
  } else if (!found->second.saved.announced()) {
    PublishEndpoints(found->second);
  }
  if (connected.ok() && !host_rules) return done(std::move(connected));
  batch_.answers.emplace_back([done = std::move(done), connected = std::move(connected)]() mutable {
    done(std::move(connected));
  });
}

void Overlay::UnplugRemoved() {
  const auto ids = std::exchange(batch_.unplugged, {});
  const auto addresses = std::exchange(batch_.ingress_addresses, {});
  if (!switch_) return;
  switch_->Unplug(ids);
  switch_->DropAddresses(ingress_, addresses);
}

std::vector<std::string> Overlay::NetworksOfTask(const Task& task) const {
  std::vector<std::string> out;
  out.reserve(task.plan.networks.size() + 1);
  for (const PlannedNetwork& planned : task.plan.networks) out.push_back(planned.network.id);
  if (task.plan.ingress) out.push_back(task.plan.ingress->network.id);
  return out;
}

Status Overlay::Join(Task& task) {
  SWARM_RETURN_IF_ERROR(OpenSwitch());
  for (const PlannedNetwork& planned : task.plan.networks) {
    Network& network = AddNetwork(planned.network);
    network.tasks.insert(task.plan.task_id);
    if (planned.endpoint.calls_as_service || network.virtual_ips.contains(planned.endpoint.address))
      ApplyVirtualIps(network);
    SWARM_RETURN_IF_ERROR(Install(network));
  }
  if (task.plan.ingress) {
    const auto ingress = networks_.find(task.plan.ingress->network.id);
    if (ingress == networks_.end()) {
      return {Code::kUnavailable,
              "this node has no address on the ingress network yet; a manager gives it one"};
    }
    SWARM_RETURN_IF_ERROR(Install(ingress->second));
  }
  PutPeers(task);
  return Status::Ok();
}

void Overlay::PutPeers(Task& task) {
  auto& ids = *task.saved.mutable_record_ids();
  const auto put = [&](const PlannedNetwork& planned) {
    std::string& id = ids[planned.network.id];
    if (id.empty()) id = NewRecordId();
    if (!exchange_) return;
    const RemotePeer peer{planned.address, MacOf(planned.address), TunnelAddress(),
                          task.saved.version()};
    exchange_->Put({planned.network.id, kPeerTable, id, EncodePeer(peer), ""});
    const auto network = networks_.find(planned.network.id);
    if (network == networks_.end()) return;
    Peers& peers = network->second.peers;
    peers.Set(id, "", peer);
    if (peers.ClaimsOf(peer.address).size() > 1) ResolveClaims(network->second, peer.address);
  };
  for (const PlannedNetwork& planned : task.plan.networks) put(planned);
  if (task.plan.ingress) put(*task.plan.ingress);
}

Result<ConnectedTask> Overlay::Plug(Task& task) {
  const TaskPlan& plan = task.plan;
  TaskPlug plug{plan.task_id, task.saved.network_namespace(), {}, plan.outside, plan.sctp};
  plug.ingress = plan.ingress.has_value();
  plug.other_networks = plan.other_networks;
  plug.standalone = plan.standalone;
  plug.way_out = plan.EgressNetwork();
  ConnectedTask out;
  for (const PlannedNetwork& planned : plan.networks) {
    plug.interfaces.push_back({planned.network.id, planned.address, MacOf(planned.address)});
    out.addresses.push_back(planned.address);
  }
  const bool starting = task.gateway_address.empty() && !task.saved.announced();
  if (starting && !task.restored) plug.leftovers = plan.leftovers;
  plug.own_routes = plan.own_routes;
  SWARM_ASSIGN_OR_RETURN(task.gateway_address, switch_->Plug(plug));
  addresses_to_flush_.erase(task.gateway_address);
  // Update the rules for tasks that the domain proxy trusts, because this address may have belonged
  // to such a task.
  SWARM_RETURN_IF_ERROR(ApplyTrust());
  if (plan.ingress) {
    SWARM_RETURN_IF_ERROR(switch_->HoldAddress(plan.ingress->network.id, plan.ingress->address));
  }
  SetAsker(task);
  if (!catching_up_) SWARM_RETURN_IF_ERROR(SetTaskRules(task, starting && !plan.standalone));
  SWARM_RETURN_IF_ERROR(PublishHostPorts(task));
  for (const PublishedService& port : task.host_ports) {
    pb::PortConfig& port_status = *out.ports.add_ports();
    port_status.set_protocol(static_cast<pb::PortConfig::Protocol>(port.protocol));
    port_status.set_target_port(port.tasks.front().target);
    port_status.set_published_port(port.published);
    port_status.set_publish_mode(pb::PortConfig::HOST);
  }
  if (!plan.OnOverlay()) {
    const std::string& subnet = parts_.options.gateway_subnet;
    out.addresses = {task.gateway_address + subnet.substr(subnet.find('/'))};
  }
  if (plan.needs_name_server) out.resolv_conf = "nameserver " + switch_->gateway_address() + "\n";
  out.resolv_conf += plan.resolv_conf;
  // A failed save is an error only for a new task. A running task already has its file, and must
  // keep its networks even if the disk is full.
  if (Status saved = Save(task); !saved.ok() && starting && !task.restored) return saved;
  return out;
}

void Overlay::TrustServices(const std::set<std::string>& names) {
  trusted_services_ = names;
  if (const Status applied = ApplyTrust(); !applied.ok())
    parts_.log.Warn("Cannot distinguish trusted tasks from other tasks",
                    {{"error", applied.message()}});
}

Status Overlay::ApplyTrust() {
  if (!trusted_services_ || !switch_ || !switch_->open()) return Status::Ok();
  std::set<std::string> addresses;
  Elements elements;
  for (const auto& [id, task] : tasks_) {
    if (!trusted_services_->contains(task.plan.service)) continue;
    if (!task.gateway_address.empty() && addresses.insert(task.gateway_address).second)
      elements.Add("tasks", task.gateway_address);
  }
  if (addresses == trusted_addresses_) return Status::Ok();
  const std::string rules = std::string(R"(
  set tasks {
    type ipv4_addr
  }
  chain leaving {
    type nat hook postrouting priority srcnat - 2
    oifname "uplink" ip saddr @tasks tcp dport { 80, 443 } snat to )") +
                            attachment::kTrustedTaskAddress + "\n  }\n";
  const Table table{"trusted"};
  SWARM_RETURN_IF_ERROR(switch_->RulesInSwitch(
      addresses.empty() ? RemoveTable(table) : NewTable(table, rules, elements)));
  trusted_addresses_ = std::move(addresses);
  return Status::Ok();
}

Status Overlay::Save(Task& task) {
  if (task.IsInGap()) return Status::Ok();
  Status saved = saved_.Save(task.plan.task_id, task.saved);
  task.unsaved = !saved.ok();
  return saved;
}

Status Overlay::SetTaskRules(const Task& task, bool starting) {
  if (!task.plan.OnOverlay()) return Status::Ok();
  std::vector<VirtualIp> virtual_ips;
  // An nft script is slow if services have many tasks. So the script for a starting task lists the
  // virtual IPs without the tasks behind them. A second step adds those tasks to the nftables maps
  // (`rest`). Only a running task needs all rules in one atomic step.
  links::ElementChanges rest;
  for (const PlannedNetwork& planned : task.plan.networks) {
    for (const auto& [address, virtual_ip] : networks_.at(planned.network.id).virtual_ips) {
      virtual_ips.push_back(starting ? VirtualIp{address} : virtual_ip);
      if (starting) ReplaceVirtualIp(virtual_ips.back(), virtual_ip, rest);
    }
  }
  const std::string& id = task.plan.task_id;
  const TaskAddresses addresses =
      AddressesOf(task.plan, task.gateway_address, switch_->gateway_address());
  SWARM_RETURN_IF_ERROR(switch_->RulesInTask(id, TaskRules(virtual_ips, addresses, starting)));
  return rest.empty() ? Status::Ok() : switch_->ChangeInTask(id, rest);
}

void Overlay::RenewTaskRules(const Task& task) {
  if (const Status set = SetTaskRules(task, false); !set.ok()) {
    parts_.log.Warn("A service change could not be applied to a task's network",
                    {{"task.id", task.plan.task_id}, {"error", set.message()}});
  }
}

Status Overlay::PublishHostPorts(Task& task) {
  task.host_ports.clear();
  auto& chosen = *task.saved.mutable_host_ports();
  for (int i = 0; i < static_cast<int>(task.plan.host_ports.size()); ++i) {
    const pb::PortConfig& wanted = task.plan.host_ports[static_cast<std::size_t>(i)];
    const std::string& address = task.plan.host_addresses[static_cast<std::size_t>(i)];
    const auto protocol = static_cast<Protocol>(wanted.protocol());
    std::uint32_t port = wanted.published_port();
    if (port == 0 && i < chosen.size()) port = chosen[i];
    SWARM_ASSIGN_OR_RETURN(
        const std::uint16_t published,
        published_.Take(switch_->name(), protocol, static_cast<std::uint16_t>(port), address));
    if (i < chosen.size()) {
      chosen[i] = published;
    } else {
      chosen.Add(published);
    }
    PublishedTask target;
    target.gateway_address = task.gateway_address;
    target.target = static_cast<std::uint16_t>(wanted.target_port());
    target.on_swarmd = true;
    target.ipv6 = task.plan.ipv6;
    task.host_ports.push_back(
        {protocol, static_cast<std::uint16_t>(published), address, true, {target}});
  }
  // The rules for ports also route IPv6 out of the node.
  if (!task.host_ports.empty() || task.plan.ipv6) batch_.ports_changed = true;
  return Status::Ok();
}

// Each endpoint key is used only once: Docker Engines mishandle a record that becomes ready again.
void Overlay::SetReady(Task& task, bool ready, bool starting) {
  const bool was_ready = task.saved.announced();
  task.saved.set_announced(ready);
  std::vector<gossip::Record> records;
  const auto set = [&](const PlannedNetwork& planned) {
    const auto network = networks_.find(planned.network.id);
    if (network == networks_.end()) return;
    std::string& id = (*task.saved.mutable_record_ids())[planned.network.id + "/endpoint"];
    const bool again = ready && !was_ready && !id.empty() && network->second.endpoints.contains(id);
    if (again) {
      RemoveEndpoint(network->second, id);
      if (exchange_) exchange_->Remove(planned.network.id, kEndpointTable, id);
    }
    if (again || id.empty()) id = NewRecordId();
    Endpoint endpoint = planned.endpoint;
    endpoint.id = id;
    endpoint.ready = ready;
    endpoint.starting = starting;
    records.push_back({planned.network.id, kEndpointTable, id, EncodeEndpoint(endpoint), ""});
    SetEndpoint(network->second, std::move(endpoint));
  };
  for (const PlannedNetwork& planned : task.plan.networks) set(planned);
  if (task.plan.ingress) set(*task.plan.ingress);
  unsent_records_.erase(task.plan.task_id);
  if (exchange_ && (ready || (starting && !was_ready))) {
    // Other nodes send connections as soon as they know the task, so send the records only after
    // the local rules are updated.
    unsent_records_[task.plan.task_id] = std::move(records);
  } else if (exchange_) {
    for (gossip::Record& record : records) exchange_->Put(std::move(record));
  }
  (void)Save(task);
  if (ready || starting) EndGapBefore(task.plan.task_id);
}

void Overlay::PublishEndpoints(Task& task) {
  const bool ready = task.saved.announced();
  if (ready || task.plan.reachable_while_starting) SetReady(task, ready, !ready);
}

void Overlay::Announce(const std::string& task_id) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end() || found->second.gateway_address.empty()) {
    // After a restart, the executor may connect the task later than this call.
    announced_early_.insert(task_id);
    return;
  }
  if (found->second.saved.announced()) return;
  // End the catch-up (see `catching_up_`) only if its timer runs. After a restart, the timer starts
  // when a manager answers or the gossip snapshot is loaded. Before that, the new rules would lack
  // the tasks of all other nodes.
  if (catch_up_timer_) EndCatchingUp();
  SetReady(found->second, true);
  // While the task was starting, its service's name resolved to the task itself. End that only once
  // the rules of the virtual IP include the task.
  AfterChanges([this, task_id] {
    const auto task = tasks_.find(task_id);
    if (task != tasks_.end() && !task->second.gateway_address.empty()) SetAsker(task->second);
  });
}

void Overlay::Withdraw(const std::string& task_id, Function<void()> done) {
  announced_early_.erase(task_id);
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end() || !found->second.saved.announced()) return done();
  if (members_.empty()) return WithdrawNow(task_id, std::move(done));
  Delay(kWithdrawalDelay, [this, task_id, done = std::move(done)]() mutable {
    WithdrawNow(task_id, std::move(done));
  });
}

// Returns whether the task should keep running for kDrainTime after its withdrawal. If no other
// task can serve, all new connections fail during that time, so waiting would only lengthen the
// outage.
bool Overlay::NeedsDrainTime(const Task& task) const {
  // Here new connections wait, while the joiners finish their requests.
  if (task.plan.serves_by_joiners && !task.successor.empty()) return true;
  const auto& ingress = task.plan.ingress;
  const bool has_domain =
      ingress && std::ranges::any_of(ingress->endpoint.ports, &PublishedPort::internal);
  const auto has_substitute = [this](const PlannedNetwork& planned) {
    const auto network = networks_.find(planned.network.id);
    return network != networks_.end() && HasSubstitute(network->second.endpoints, planned.endpoint);
  };
  return (exchange_ || has_domain) && ((ingress && has_substitute(*ingress)) ||
                                       std::ranges::any_of(task.plan.networks, has_substitute));
}

void Overlay::WithdrawNow(const std::string& task_id, Function<void()> done) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end()) return done();
  SetReady(found->second, false, found->second.plan.reachable_while_stopping);
  auto drain = [this, drains = NeedsDrainTime(found->second), done = std::move(done)]() mutable {
    if (!drains) return done();
    Delay(kDrainTime, std::move(done));
  };
  AfterAllNodesChanged(found->second, std::move(drain));
}

// Runs `done` once the rules of all nodes reflect the task's withdrawal.
void Overlay::AfterAllNodesChanged(const Task& task, Function<void()> done) {
  if (!exchange_) return AfterChanges(std::move(done));
  exchange_->Spread(
      NetworksOfTask(task), kWithdrawalTimeout,
      Bind(std::weak_ptr(parts_.loop), weak_from_this(),
           [this, done = std::move(done)]() mutable { AfterChanges(std::move(done)); }));
}

void Overlay::Delay(Duration delay, Function<void()> fn) {
  const auto number = ++last_withdrawal_;
  withdrawals_[number] = parts_.loop->After(delay, [this, number, fn = std::move(fn)]() mutable {
    const auto timer = withdrawals_.extract(number);
    fn();
  });
}

void Overlay::Disconnect(const std::string& task_id, Function<void()> done) {
  if (!BeginGap(task_id)) RemoveTask(task_id);
  EndGapBefore(task_id);
  batch_.answers.push_back(std::move(done));
  PostBatch();
}

void Overlay::LeaveNetwork(Task& task, const std::string& id) {
  unsent_records_.erase(task.plan.task_id);
  const auto network = networks_.find(id);
  if (network == networks_.end()) return;
  auto& ids = *task.saved.mutable_record_ids();
  if (const auto endpoint = ids.find(id + "/endpoint"); endpoint != ids.end()) {
    RemoveEndpoint(network->second, endpoint->second);
    if (exchange_) exchange_->Remove(id, kEndpointTable, endpoint->second);
    ids.erase(endpoint);
  }
  if (const auto peer = ids.find(id); peer != ids.end()) {
    if (exchange_) exchange_->Remove(id, kPeerTable, peer->second);
    if (const auto own = network->second.peers.Remove(peer->second))
      ResolveClaims(network->second, own->address);
    ids.erase(peer);
  }
  network->second.tasks.erase(task.plan.task_id);
  // The task may have been in VirtualIp::callers without ever having had an endpoint.
  const auto is_caller = [](const PlannedNetwork& one) { return one.endpoint.calls_as_service; };
  if (std::ranges::any_of(task.plan.networks, is_caller)) ScheduleRulesUpdate(network->second);
  if (network->second.tasks.empty() && !network->second.network.ingress) DropNetwork(id);
}

void Overlay::RemoveTask(const std::string& task_id) {
  announced_early_.erase(task_id);
  unsent_records_.erase(task_id);
  auto entry = tasks_.extract(task_id);
  saved_.Forget(task_id);
  if (entry.empty()) return;
  Task& task = entry.mapped();
  if (!task.gateway_address.empty()) names_.RemoveAsker(task.gateway_address);
  if (!task.AddressForPorts().empty()) FlushConnectionsSoon(task.AddressForPorts());
  if (task.plan.ingress) {
    batch_.ingress_addresses.push_back(task.plan.ingress->address);
    LeaveNetwork(task, task.plan.ingress->network.id);
  }
  for (const PlannedNetwork& planned : task.plan.networks) LeaveNetwork(task, planned.network.id);
  // The task has exited without a withdrawal, so other nodes still send connections to it.
  if (exchange_ && (task.saved.announced() || task.plan.reachable_while_starting ||
                    task.plan.reachable_while_stopping)) {
    exchange_->Spread(NetworksOfTask(task), kSpreadLimit, [] {});
  }
  batch_.unplugged.push_back(task_id);
  batch_.ports_changed |= !task.host_ports.empty();
  PostBatch();
}

void Overlay::Retain(const std::set<std::string>& task_ids) {
  std::vector<std::string> gone;
  for (const auto& [id, task] : tasks_) {
    if (!task_ids.contains(id)) gone.push_back(id);
  }
  for (const std::string& id : gone) RemoveTask(id);
}

}  // namespace swarm::network_overlay
