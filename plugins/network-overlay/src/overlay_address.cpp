// Chooses the addresses at which other nodes reach this node's tunnels and its gossip member, and
// follows their changes.
#include <utility>

#include "addresses.h"
#include "conditions/node_report.h"
#include "host_routes.h"
#include "overlay.h"
#include "swarm/bind.h"

namespace swarm::network_overlay {
namespace {

// Purposes of addresses, for SavedTasks::LastInterface.
constexpr const char* kForGossip = "gossip";
constexpr const char* kForTunnels = "tunnel";

}  // namespace

void Overlay::SetDataPathAddress(const std::string& address) {
  const std::string& configured = parts_.options.address;
  if (configured.empty()) {
    // Ignore a loopback address. `address` may also be the name of an interface that no longer
    // exists. Keep such a name, so that the switch reports it as an error.
    data_path_ = base::IpAddress::Parse(address) && IsLoopback(address) ? "" : address;
    // Set the label now. The node's first description must have it, or `swarmctl status` would
    // check the wrong address.
    if (!data_path_.empty()) parts_.describe(conditions::NodeFact::kDataPath, data_path_);
  } else if (configured != address) {
    parts_.log.Warn("The data path address is ignored, because this plugin has the setting address",
                    {{"ignored", address}, {"address", configured}});
  }
}

void Overlay::SetOwnAddress(const std::string& address) {
  if (address.empty()) return;
  wanted_address_ = address;
  if (switch_) return FollowAddress();
  switch_ = Switch::Make({.state_dir = parts_.options.state_dir,
                          .helper = parts_.options.helper,
                          .tunnel_address = "",
                          .tunnel_port = tunnel_port_,
                          .gateway_subnet = parts_.options.gateway_subnet,
                          .trusted_sources = parts_.options.trusted_sources},
                         parts_.log);
  UseTunnelKeys();
  address_ = address;
  UseAddress();
  repair_timer_ = parts_.loop->After(parts_.options.repair_interval, [this] { Repair(); });
  WatchHelpers();
  WatchPaths();
}

// Returns this machine's private address if `address` belongs to a NAT, and otherwise "". An
// address that the machine has never had is assumed to be a NAT's. An address that it once had may
// belong to a VPN that is down, so no other address is substituted for it. Returns `last` while
// there is no route to `address`.
std::string Overlay::PrivateAddress(const char* purpose, const std::string& address,
                                    const std::string& last) {
  if (IsLoopback(address) ||
      !saved_.LastInterface(purpose, address, InterfaceWith(address)).empty())
    return "";
  const std::string source = SourceTowards(address);
  return source.empty() ? last : source;
}

Overlay::PrivateAddresses Overlay::FindPrivateAddresses() {
  return {PrivateAddress(kForGossip, address_, private_addresses_.gossip),
          PrivateAddress(kForTunnels, TunnelAddress(), private_addresses_.tunnels)};
}

void Overlay::UseAddress() {
  private_addresses_ = FindPrivateAddresses();
  if (!private_addresses_.tunnels.empty()) {
    parts_.log.Info("No interface has this node's address, so a NAT has to translate it",
                    {{"address", TunnelAddress()}, {"private", private_addresses_.tunnels}});
  }
  if (parts_.options.optional) DecideOffer(ListenAddress());
  parts_.describe(conditions::NodeFact::kMembers, members_.MemberListLabel(address_));
  const bool named = !data_path_.empty() || !parts_.options.address.empty();
  parts_.describe(conditions::NodeFact::kDataPath,
                  named ? std::optional(TunnelAddress()) : std::nullopt);
  // A node with only a loopback address is a single-machine cluster or a local trial.
  const bool reachable = !IsLoopback(address_);
  switch_->SetTunnelAddress(reachable ? TunnelAddress() : "", private_addresses_.tunnels);
  if (reachable && overlay_support_.ok()) StartExchange();
}

void Overlay::StartExchange() {
  const std::string last_name = saved_.LastName();
  const auto name = saved_.NameFor(address_, NewRecordId().substr(0, 12));
  if (!name.ok()) {
    parts_.log.Error("Overlay networks do not reach other nodes",
                     {{"error", name.status().message()}});
    return;
  }
  if (*name != last_name) former_name_ = last_name;
  // Drop events that an earlier Exchange, at a former address of this node, has left on the loop.
  const auto on_loop = [this](auto handler) {
    return Bind(std::weak_ptr(parts_.loop), weak_from_this(),
                [this, address = address_, handler](const auto&... arguments) {
                  if (address == address_) handler(arguments...);
                });
  };
  exchange_ = std::make_unique<Exchange>(
      parts_.runtime, parts_.log, Exchange::Options{*name, address_, ListenAddress()},
      Exchange::Events{
          .news = on_loop([this](const RecordNews& news) { OnNews(news); }),
          .member = on_loop([this](const gossip::KnownMember& member) { OnMember(member); }),
          .seen = on_loop([this](const std::string& node, const std::string& port, bool works) {
            if (works) last_answer_time_ = parts_.runtime.clock().SteadyNow();
            if (path_monitor_) path_monitor_->RecordPortResult(node, port, works);
          }),
          .spread = on_loop([this](std::uint64_t id) { OnSpread(id); }),
          .silent = parts_.silent,
          .expired = on_loop([this](const std::string& member) { DropRecalled(member); }),
          .notice = on_loop([this](const gossip::ManagerNotice& notice) {
            if (notice.node_id == node_id_ && parts_.manager_notice)
              parts_.manager_notice(notice.address);
          })});
  exchange_->KeepWhileMachinesAnswer(given_up_addresses_);
  exchange_->SetKeys(keys_);
  exchange_->Meet(managers_);
  exchange_->ConfirmSilence(confirms_silence_);
}

// Managers may see a node with several interfaces at any of them, so the node keeps its address as
// long as one of its interfaces has it. At a new address, the node is a new gossip member with new
// records.
void Overlay::FollowAddress() {
  const bool named = data_path_ == address_;
  bool moved = wanted_address_ != address_ && !IsLoopback(wanted_address_) &&
               (IsLoopback(address_) || InterfaceWith(address_).empty());
  // If the operator has named the address, follow only to a new address of the same interface. So
  // the node does not switch to another interface while a VPN is down.
  if (moved && named)
    moved = saved_.LastInterface(kForTunnels, address_, "") == InterfaceWith(wanted_address_);
  if (!moved && FindPrivateAddresses() == private_addresses_) return;
  if (moved) {
    parts_.log.Info("This node's address has changed, and its networks now use the new address",
                    {{"old", address_}, {"new", wanted_address_}});
    if (named) data_path_ = wanted_address_;
    address_ = wanted_address_;
  }
  exchange_.reset();
  path_monitor_.reset();
  members_ = {};
  unsent_records_.clear();
  UseAddress();
  for (auto& [id, network] : networks_) Rejoin(network);
  addresses_to_flush_.clear();
  ingress_record_.clear();
  PutIngressRecords();
  for (auto& [id, task] : tasks_) {
    if (moved) task.saved.clear_record_ids();
    PutPeers(task);
    PublishEndpoints(task);
  }
  catching_up_ = exchange_ != nullptr;
  catch_up_timer_.reset();
  LimitCatchingUp();
}

// Forgets the network's records, because the new gossip member learns them all again.
void Overlay::Rejoin(Network& network) {
  while (!network.endpoints.empty()) {
    RemoveEndpoint(network, std::string(network.endpoints.begin()->first));
  }
  network.peers = {};
  network.records.clear();
  network.recalled.clear();
  network.swarmds.clear();
  if (exchange_) exchange_->Attach(network.network.id);
  if (!std::exchange(network.installed, false)) return;
  if (const Status installed = Install(network); !installed.ok()) {
    parts_.log.Error("A network does not reach other nodes from the new address; restart swarmd",
                     {{"network", network.network.name}, {"error", installed.message()}});
  }
}

}  // namespace swarm::network_overlay
