#include "requirements.h"

#include <poll.h>
#include <unistd.h>

#include <utility>

#include "balancing.h"
#include "base/strings.h"
#include "kernel_options.h"
#include "machine_check/probes.h"
#include "port_checks.h"
#include "switch.h"
#include "switch_encryption.h"
#include "switch_uplink.h"

namespace swarm::network_overlay {
namespace {

using machine_check::KernelLacks;

Status CheckKernelOptions() {
  const std::string missing = base::Join(MissingKernelOptions(), ", ");
  if (missing.empty()) return {};
  return {Code::kUnimplemented, KernelLacks(missing, "the networks of tasks do not work")};
}

// Creates a trial switch (the network namespace that carries the tasks' traffic, see switch.h),
// with a second namespace as its host. The kernel removes both afterwards.
Status TrySwitch() {
  SWARM_ASSIGN_OR_RETURN(links::NetworkNamespace host, links::NetworkNamespace::Make());
  SWARM_ASSIGN_OR_RETURN(links::NetworkNamespace inside, links::NetworkNamespace::Make());
  SWARM_ASSIGN_OR_RETURN(SwitchKernel kernel,
                         SwitchKernel::Open(std::move(host), std::move(inside)));
  const links::Prefix gateway{0xa9fe4001, 18};
  Uplink uplink;
  uplink.name = "trial";
  SWARM_RETURN_IF_ERROR(PrepareSwitch(kernel, gateway));
  SWARM_ASSIGN_OR_RETURN(const UplinkEnds ends, ConnectUplink(kernel, uplink.name));
  SWARM_RETURN_IF_ERROR(MakeUplinkRules(kernel, uplink.name, ends, gateway));
  uplink.host_end = links::AddressText(ends.host);
  uplink.switch_end = links::AddressText(ends.inside);
  SWARM_RETURN_IF_ERROR(ApplyRules(kernel.host, HostRules(uplink, {})));
  return ApplyRules(kernel.inside,
                    SwitchRules(uplink, {}) + TaskRules({{"10.0.0.2", {"10.0.0.3"}}}, {}));
}

Status TryEncryption() {
  SWARM_ASSIGN_OR_RETURN(const links::NetworkNamespace space, links::NetworkNamespace::Make());
  const base::IpAddress any = *base::IpAddress::Parse("192.0.2.1");
  SWARM_ASSIGN_OR_RETURN(const auto trial, SwitchEncryption::Make(space, "trial", any, any, 0));
  return trial.CheckKernelSupport(space);
}

void CheckNodePorts(const std::string& address, machine_check::Report& report) {
  for (const bool udp : {false, true}) {
    const auto conflict =
        machine_check::ConflictAt({address, PortCheckOptions().gossip_port, udp}, report.state_dir);
    if (!conflict) continue;
    return report.Error(*conflict +
                        ", and overlay networks need it; stop that program, or run `docker swarm "
                        "leave` if it is Docker");
  }
  // Skip the check if this node has a switch. Tunnel sockets belong to no process, so this node's
  // own sockets would look like a conflict.
  if (!report.thorough || ::access((report.state_dir + "/network/lock").c_str(), F_OK) == 0) return;
  if (const auto conflict =
          machine_check::ConflictAt({"", SwitchOptions().tunnel_port, true}, report.state_dir)) {
    report.Warn(
        *conflict +
        "; free it for overlay networks, or create the cluster with another --data-path-port");
  }
}

}  // namespace

Status CheckSwitch() {
  SWARM_RETURN_IF_ERROR(Switch::MissingRights());
  Status tried = TrySwitch();
  // The kernel's error does not name the missing option, so look for it.
  if (!tried.ok()) SWARM_RETURN_IF_ERROR(CheckKernelOptions());
  return tried;
}

Status CheckEncryption() {
  if (TryEncryption().ok()) return {};
  return {Code::kUnimplemented,
          KernelLacks("CONFIG_XFRM_USER, CONFIG_INET_ESP or CONFIG_CRYPTO_GCM",
                      "networks cannot be encrypted")};
}

Status CheckTunnels() {
  SWARM_ASSIGN_OR_RETURN(const links::NetworkNamespace space, links::NetworkNamespace::Make());
  SWARM_ASSIGN_OR_RETURN(links::Links links, links::Links::Of(space));
  Status tried = links.AddTunnel({.name = "trial"}, {.id = 1, .port = SwitchOptions().tunnel_port});
  if (tried.code() != Code::kUnimplemented) return tried;
  return {tried.code(), KernelLacks("CONFIG_VXLAN", "overlay networks do not work")};
}

Status CheckPortIsFree(const std::string& address, std::uint16_t port) {
  // Retry, because a node that has just left its cluster may still be closing its own sockets.
  constexpr int kAttempts = 20;
  constexpr int kMillisecondsBetween = 10;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    if (!machine_check::IsInUse({address, port}) && !machine_check::IsInUse({address, port, true}))
      return {};
    poll(nullptr, 0, kMillisecondsBetween);
  }
  return {Code::kAlreadyExists,
          "another program uses port " + std::to_string(port) +
              ", perhaps a Docker Engine in a swarm; free the port and restart swarmd"};
}

void CheckMachine(const Settings& settings, machine_check::Report& report) {
  if (const Status rights = Switch::MissingRights(); !rights.ok()) return report.Require(rights);
  CheckNodePorts(settings.GetString("address"), report);
  report.Require(CheckTunnels());
  if (const Status options = CheckKernelOptions(); !options.ok()) return report.Require(options);
  if (!KernelFeatures().timeouts) {
    report.Warn(
        KernelLacks("CONFIG_NF_CONNTRACK_TIMEOUT",
                    "a client that was sent to a dead node waits instead of getting another task"));
  }
  if (!KernelFeatures().sockets) {
    report.Warn(
        KernelLacks("CONFIG_NFT_SOCKET",
                    "a new task without a health check refuses clients until its program listens"));
  }
  if (!KernelFeatures().bridge_tables) {
    report.Warn(KernelLacks(
        "CONFIG_NF_TABLES_BRIDGE",
        "the published ports and domains of other nodes do not reach this node's tasks"));
  }
  if (!report.thorough) return;
  report.Require(TrySwitch());
  if (const Status encrypts = CheckEncryption(); !encrypts.ok()) report.Warn(encrypts.message());
}

}  // namespace swarm::network_overlay
