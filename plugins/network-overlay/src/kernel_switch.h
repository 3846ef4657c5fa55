// The class that implements Switch, shared by its source files. switch.cpp opens and removes the
// switch, switch_calls.cpp handles networks, peers and rules, switch_plug.cpp connects tasks, and
// switch_tunnels.cpp guards and encrypts the tunnels.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "host_firewall.h"
#include "switch.h"
#include "switch_encryption.h"
#include "switch_holder.h"
#include "switch_kernel.h"
#include "switch_network.h"
#include "switch_task.h"
#include "switch_uplink.h"
#include "tunnel_guard.h"

namespace swarm::network_overlay {

// Returns the nft command that adds a task's address to the set `inside`, or deletes it. Tasks in
// that set reach nothing beyond the gateway. `action` is "add" or "delete".
std::string InsideElement(const char* action, std::uint32_t address);

class KernelSwitch final : public Switch {
 public:
  KernelSwitch(SwitchOptions options, Logger log)
      : options_(std::move(options)), log_(std::move(log)) {}

  Status Open() override;
  bool open() const override { return kernel_.has_value(); }
  Status Maintain() override;
  bool EndHungHelper() override { return open() && holder_->EndIfHung(); }
  std::string firewall_problem() const override { return firewall_advice_; }
  void Remove() override;
  Status UseIpv6() override;
  bool uses_ipv6() const override { return uses_ipv6_; }
  void SetTunnelAddress(const std::string& address, const std::string& private_address) override;

  Status SetNetwork(const OverlayNetwork& network) override;
  void RemoveNetwork(std::string_view id) override;
  std::vector<std::string> Networks() const override;
  Status SetPeer(std::string_view network, const RemotePeer& peer) override;
  void RemovePeer(std::string_view network, const RemotePeer& peer) override;
  Result<int> Repair(std::string_view network, const std::vector<RemotePeer>& peers) override;

  Status SetPathMtu(int bytes) override;
  int PathMtu() const override;

  void AdmitMember(const std::string& address) override;
  Status AdmitOnly(const std::set<std::string>& addresses) override;
  Status EncryptAll(bool all) override;
  Status SetKeys(const std::vector<TunnelKey>& keys) override;

  Result<std::string> Plug(const TaskPlug& plug) override;
  void Unplug(const std::vector<std::string>& task_ids) override;
  std::vector<std::string> Plugged() const override;

  Status HoldAddress(std::string_view network, std::string_view address) override;
  void DropAddresses(std::string_view network, const std::vector<std::string>& addresses) override;
  Result<bool> HoldOnly(std::string_view network,
                        const std::vector<std::string>& addresses) override;

  Status SetReturnRoutes(const std::vector<ReturnRoute>& routes, bool ipv6) override;

  std::string gateway_address() const override { return links::AddressText(gateway_.address); }
  std::string host_end() const override { return links::AddressText(ends_.host); }
  std::string switch_end() const override { return links::AddressText(ends_.inside); }
  std::string name() const override { return holder_ ? holder_->name() : std::string(); }

  Status RulesInSwitch(const std::string& script) override;
  Status RulesOnHost(const std::string& script) override;
  Status RulesInTask(std::string_view task_id, const std::string& script) override;
  Status ChangeInTask(std::string_view task_id, const links::ElementChanges& changes) override;
  Status InSwitch(Function<void()> fn) override;
  void ForgetConnections(const std::vector<std::string>& addresses,
                         links::Connections which) override;

 private:
  Status OpenKernel();
  Status Adopt();
  Status RecreateUplinkIfDeleted();
  Status RemoveOrphans();
  Status SetOtherNetworksRules();
  Status ReadTunnelAddress();
  Result<std::uint32_t> FreeAddress();
  Result<std::uint32_t> AddressFor(const TaskPlug& plug);
  Status MakeGateway(const std::string& network, const VethPair& cable);
  Result<std::vector<VethPair>> CablesOf(const TaskPlug& plug, const PluggedTask& task) const;
  // These two set the path MTU on the routes of the ingress network and of a task. With
  // `also_lift`, SetTaskRouteMtu also removes an MTU that a route no longer needs.
  Status SetIngressRouteMtu();
  void SetTaskRouteMtu(const PluggedTask& task, bool also_lift);
  int FittingMtu(const OverlayNetwork& network, int path_mtu) const;
  Status AdoptTunnels();
  Status GuardTunnels();
  Status StartHelper(const links::NetworkNamespace& space);
  bool Encrypts(const OverlayNetwork& network) const {
    return network.encrypted || guard_.encrypts_all;
  }
  Status OpenEncryption();
  Status RemoveOldEncryption();
  Status Encrypt(const OverlayNetwork& network);
  void CleanUpTasks(const std::vector<PluggedTask>& tasks);
  void WarnIfFailed(const Status& status, std::string_view message, std::string_view object) const;
  Status NotOpen() const;
  Result<const PluggedTask*> FindConnected(std::string_view task_id) const;
  Status UnknownNetworkError(std::string_view network) const;

  SwitchOptions options_;
  const Logger log_;
  std::optional<SwitchHolder> holder_;
  std::optional<SwitchKernel> kernel_;
  links::Prefix gateway_;
  UplinkEnds ends_;
  bool uplink_deleted_ = false;  // stays set until every step of the repair has succeeded
  base::IpAddress tunnel_address_;
  base::IpAddress local_address_;  // equals `tunnel_address_`, except behind NAT
  bool uses_ipv6_ = false;
  std::map<std::string, SwitchNetwork, std::less<>> networks_;
  std::map<std::string, PluggedTask, std::less<>> tasks_;
  std::map<std::uint32_t, std::string> addresses_;  // maps gateway addresses to task IDs
  std::uint32_t last_address_ = 0;
  HostFirewall firewall_;
  std::vector<TunnelKey> keys_;
  std::optional<SwitchEncryption> encryption_;  // set once there is an encrypted network
  std::string firewall_advice_;                 // the firewall advice that was last logged
  std::string forwarding_rules_;                // the rules that TurnOnForwarding last installed
  TunnelGuard guard_;
  std::string guard_rules_;  // the rules in the kernel, or empty if unknown
};

}  // namespace swarm::network_overlay
