#include "overlay.h"

#include <algorithm>
#include <utility>

#include "addresses.h"
#include "base/host_port.h"
#include "base/strings.h"
#include "conditions/node_report.h"
#include "icmp_echoes.h"
#include "network_report/encryption.h"
#include "packet_sizes.h"
#include "records.h"
#include "requirements.h"
#include "swarm/bind.h"
#include "swarm/files.h"
#include "swarm/ids.h"

namespace swarm::network_overlay {
namespace {

constexpr std::string_view kGossipKeys = "networking:gossip";
constexpr std::string_view kTunnelKeys = "networking:ipsec";
// The time that other nodes get to send all their records. It starts once this node has reached a
// manager, which provides the gossip keys.
constexpr Duration kCatchUpTime = std::chrono::seconds(3);

}  // namespace

Overlay::Overlay(Parts parts)
    : parts_(std::move(parts)),
      random_(parts_.runtime.NewRandom()),
      saved_(parts_.runtime.files(), parts_.options.state_dir),
      published_(parts_.runtime, parts_.log),
      names_(*parts_.loop, parts_.runtime.clock(), parts_.log,
             {parts_.options.state_dir,
              FindNameProgram(parts_.runtime.files(), parts_.options.helper)},
             [this](std::optional<std::string> text) {
               parts_.describe(conditions::NodeFact::kNamesProblem, std::move(text));
             }) {}

Overlay::~Overlay() = default;

void Overlay::DecideOffer(const std::string& address) {
  Status missing;
  if (!IsLoopback(address)) {
    missing = CheckPortIsFree(address, Exchange::Options().port);
    if (missing.ok()) missing = CheckTunnels();
  }
  if (overlay_support_.ok() && !missing.ok()) {
    parts_.log.Warn(kNoOverlays, {{"error", missing.message()}});
  } else if (!overlay_support_.ok() && missing.ok()) {
    parts_.log.Info("Overlay networks are available on this node", {{"address", address}});
  }
  overlay_support_ = std::move(missing);
  parts_.offer(overlay_support_.ok());
}

void Overlay::Configure(const pb::Node& node) {
  if (stopped_) return;
  // At the first call, the agent has not reached a manager yet.
  const pb::Node known = node.has_status() ? node : saved_.Node();
  if (known.id() != node.id()) return;
  confirms_silence_ = known.role() == pb::MANAGER;
  if (exchange_) exchange_->ConfirmSilence(confirms_silence_);
  node_id_ = known.id();
  given_up_addresses_ = base::SplitNonEmpty(
      conditions::ValueOf(known.description(), conditions::NodeFact::kGivenUp), " ");
  if (exchange_) exchange_->KeepWhileMachinesAnswer(given_up_addresses_);
  if (known.vxlanudpport() != 0) tunnel_port_ = static_cast<std::uint16_t>(known.vxlanudpport());
  const std::string& configured = parts_.options.address;
  SetOwnAddress(configured.empty() ? base::HostOf(known.status().addr()) : configured);
  if (!switch_) return;
  // A leading Docker Engine does not send the setting, and that must not disable encryption.
  const bool encrypts = network_report::EncryptionSetting(known).value_or(encrypts_all_);
  // Save the setting before enabling encryption. Otherwise, after a crash, the next run would read
  // the old setting from the file and turn encryption off.
  if (encrypts && !encrypts_all_ && node.has_status()) saved_.SaveNode(node, true);
  FollowEncryption(encrypts);
  if (overlay_support_.ok()) UseIngress(known);
  if (!std::exchange(restored_, true)) {
    Restore();
    names_.Restored(catching_up_);
    LoadSnapshot();
    ApplyChanges();
    // Remove tasks that have exited meanwhile, as in a reboot, from all nodes' names and ports.
    if (exchange_) exchange_->EndRestore();
  }
  if (!node.has_status()) return;
  names_.ExpireStale(kStaleAfterManager);
  saved_.SaveNode(node, encrypts_all_);
  LimitCatchingUp();
}

// Every node is on the ingress network, so that published ports answer on all of them.
void Overlay::UseIngress(const pb::Node& node) {
  for (const pb::NetworkAttachment& attachment : node.attachments()) {
    if (!IsOverlay(attachment.network()) || attachment.addresses().empty()) continue;
    auto network = NetworkOf(attachment.network());
    if (!network.ok() || !network->ingress) continue;
    network->node_address = attachment.addresses(0);
    const auto known = networks_.find(network->id);
    if (known != networks_.end() && known->second.network.node_address == network->node_address) {
      return;
    }
    if (ingress_ != network->id) DropNetwork(ingress_);
    ingress_ = network->id;
    Network& ingress = AddNetwork(*network);
    ingress.network = *network;
    ingress.installed = false;
    // Restart the measurements, because the new network may have another MTU.
    path_monitor_.reset();
    ScheduleRulesUpdate(ingress);
    return PutIngressRecords();
  }
}

void Overlay::PutIngressRecords() {
  const auto ingress = networks_.find(ingress_);
  if (!exchange_ || ingress == networks_.end()) return;
  for (const char* table : {kPeerTable, kNodeTable}) {
    if (!ingress_record_.empty()) exchange_->Remove(ingress_, table, ingress_record_);
  }
  const std::string& address = ingress->second.network.node_address;
  ingress_record_ = NewRecordId();
  const auto kept =
      saved_.IngressRecordFor(ingress_ + " " + address + " " + TunnelAddress(), ingress_record_);
  if (kept.ok()) ingress_record_ = *kept;
  exchange_->Put({ingress_, kPeerTable, ingress_record_,
                  EncodePeer({address, MacOf(address), TunnelAddress()}), ""});
  exchange_->Put({ingress_, kNodeTable, ingress_record_, WithoutPrefix(address), ""});
}

void Overlay::SetManagers(const std::vector<std::string>& addresses) {
  managers_.clear();
  for (const std::string& address : addresses) {
    if (base::HostOf(address) != address_) managers_.push_back(base::HostOf(address));
  }
  if (exchange_) exchange_->Meet(managers_);
}

void Overlay::SetKeys(std::vector<pb::EncryptionKey> keys) {
  std::sort(keys.begin(), keys.end(),
            [](const auto& a, const auto& b) { return a.lamport_time() < b.lamport_time(); });
  all_keys_ = keys;
  SaveSnapshotSoon();
  keys_.clear();
  tunnel_keys_.clear();
  for (const auto& key : keys) {
    if (key.subsystem() == kGossipKeys) keys_.push_back(key.key());
    if (key.subsystem() == kTunnelKeys) tunnel_keys_.push_back({key.lamport_time(), key.key()});
  }
  // Send with the second key: the newest key may not have reached all nodes.
  if (keys_.size() > 1) std::swap(keys_[0], keys_[1]);
  if (exchange_) exchange_->SetKeys(keys_);
  if (switch_) UseTunnelKeys();
}

void Overlay::UseTunnelKeys() {
  if (const Status set = switch_->SetKeys(tunnel_keys_); !set.ok()) {
    parts_.log.Warn("Encrypted networks keep their old keys", {{"error", set.message()}});
  }
}

Status Overlay::OpenSwitch() {
  if (!switch_) {
    return {
        Code::kUnavailable,
        "this node does not know its own address yet; it is waiting for a manager to report it"};
  }
  if (switch_->open() && serves_names_) return Status::Ok();
  if (!switch_->open()) SWARM_RETURN_IF_ERROR(switch_->Open());
  Status opened;
  SWARM_RETURN_IF_ERROR(
      switch_->InSwitch([&] { opened = names_.Open(switch_->gateway_address()); }));
  if (!opened.ok()) return opened.WithContext("the name server for tasks");
  serves_names_ = true;
  if (stopped_) return Status::Ok();
  host_watch_ = std::make_unique<HostWatch>(*parts_.loop, [this] { RepairHost(); });
  // Remove stale tasks and networks, because the switch may be left from an earlier run.
  ReconcileSoon();
  return Status::Ok();
}

// Starts measuring which other nodes this node reaches through the ingress network.
void Overlay::StartPathMonitor(const Network& ingress) {
  auto echoes =
      OpenIcmpEchoes([this](Function<void()> fn) { return switch_->InSwitch(std::move(fn)); });
  if (!echoes.ok()) {
    parts_.log.Warn("Cannot measure which nodes are reached",
                    {{"error", echoes.status().message()}});
    return;
  }
  const int overhead =
      TunnelOverhead(ingress.network.encrypted || encrypts_all_, IsIpv6(TunnelAddress())) +
      (encrypts_all_ ? kUdpAroundEsp : 0);
  path_monitor_ = std::make_unique<PathMonitor>(
      PathMonitor::Parts{*parts_.loop, parts_.runtime.clock(), parts_.log, *switch_,
                         [this](conditions::NodeFact fact, std::optional<std::string> text) {
                           parts_.describe(fact, std::move(text));
                         },
                         TunnelAddress(), tunnel_port_, Exchange::Options().port, MtuOf(ingress),
                         overhead, parts_.options.probe_ports},
      *std::move(echoes));
}

// Takes over the tasks and ports that kept running while swarmd was stopped.
void Overlay::Restore() {
  catching_up_ =
      exchange_ && saved_.HasIngressPorts() && OpenSwitch().ok() && !switch_->Networks().empty();
  for (SavedTask& saved : saved_.Load()) {
    ConnectRequest request;
    if (!request.task.ParseFromString(saved.task())) continue;
    const std::string id = request.task.id();
    if (InodeOf(saved.network_namespace()) != saved.namespace_inode()) continue;
    request.names.assign(saved.names().begin(), saved.names().end());
    auto plan = PlanTask(request, "");
    if (!plan.ok()) continue;
    catching_up_ = exchange_ != nullptr;
    Task& task = tasks_[id];
    task.plan = *std::move(plan);
    task.saved = std::move(saved);
    task.restored = true;
    // After a change of address, the records need new IDs. Other nodes delete the former member's
    // records, and would delete new records with the same IDs too.
    if (!former_name_.empty()) task.saved.clear_record_ids();
    Status joined = Join(task);
    if (joined.ok()) joined = Plug(task).status();
    if (!joined.ok()) {
      parts_.log.Error("A running task is not on its networks any more",
                       {{"task.id", id}, {"error", joined.message()}});
    } else {
      PublishEndpoints(task);
    }
  }
  Reconcile();
  RunBatch();
}

void Overlay::LimitCatchingUp() {
  if (!catching_up_ || catch_up_timer_) return;
  catch_up_timer_ = parts_.loop->After(kCatchUpTime, [this] { EndCatchingUp(); });
}

void Overlay::EndCatchingUp() {
  if (!std::exchange(catching_up_, false)) return;
  for (auto& [id, network] : networks_) network.virtual_ips = WantedVirtualIps(network);
  for (const auto& [id, task] : tasks_) {
    if (!task.gateway_address.empty()) RenewTaskRules(task);
  }
  ApplyPublished();
  RunAfterChanges();
}

void Overlay::Stop(Function<void()> done) {
  stopped_ = true;
  const bool left = parts_.runtime.files().Exists(parts_.options.left_file);
  std::set<std::string> running;
  for (const auto& [id, task] : tasks_) {
    const bool ended = InodeOf(task.saved.network_namespace()) != task.saved.namespace_inode();
    if (!left && !ended) running.insert(id);
  }
  Retain(running);
  RunBatch();
  ApplyChanges();
  if (left) saved_.SetIngressPorts(false);
  SaveSnapshot();
  resync_timers_.clear();
  SaveNameLists();
  if (left) saved_.SaveNameLists({});
  apply_timer_.reset();
  flush_timer_.reset();
  repair_timer_.reset();
  reconcile_timer_.reset();
  helper_watch_.reset();
  paths_watch_.reset();
  task_checks_.Set({});
  hung_label_.reset();
  host_watch_.reset();
  catch_up_timer_.reset();
  path_monitor_.reset();
  withdrawals_.clear();
  names_.Close();
  // If tasks or published ports keep running, other nodes must not notice the stop.
  if (!tasks_.empty() || (exchange_ && saved_.HasIngressPorts())) return done();
  saved_.SetIngressPorts(false);
  if (switch_ && switch_->open()) switch_->Remove();
  if (!exchange_) return done();
  saved_.ForgetIngressRecord();
  // Run `done` on this loop: it may hold the last reference to this object, and the exchange must
  // not be destroyed on the exchange's loop.
  exchange_->Leave(Bind(std::weak_ptr(parts_.loop), weak_from_this(),
                        [done = std::move(done)]() mutable { done(); }));
}

}  // namespace swarm::network_overlay
