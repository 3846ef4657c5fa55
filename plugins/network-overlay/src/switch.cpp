#include "switch.h"

#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "kernel_switch.h"
#include "links/nft.h"
#include "switch_names.h"
#include "switch_traces.h"
#include "tunnel_removal.h"

namespace swarm::network_overlay {
namespace {

// How long the kernel may take to remove the namespace of an earlier switch.
constexpr std::chrono::seconds kNamespaceRemovalTime{3};

}  // namespace

std::unique_ptr<Switch> Switch::Make(SwitchOptions options, Logger log) {
  return std::make_unique<KernelSwitch>(std::move(options), std::move(log));
}

Status Switch::MissingRights() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> rights{};
  constexpr std::uint32_t kNeeded = 1U << CAP_SYS_ADMIN | 1U << CAP_NET_ADMIN;
  if (syscall(SYS_capget, &header, rights.data()) == 0 &&
      (rights[0].effective & kNeeded) == kNeeded) {
    return Status::Ok();
  }
  return {Code::kPermissionDenied,
          "overlay networks need root, or the capabilities CAP_SYS_ADMIN and CAP_NET_ADMIN"};
}

bool Switch::KernelHasIpv6() { return !links::ReadSetting(kIpv6Forwarding).empty(); }

void Switch::AllowManyNeighbours(const Logger& log) {
  // Docker Engines set the same limits.
  for (const auto& [name, least] :
       {std::pair("gc_thresh2", 49152), std::pair("gc_thresh3", 65536)}) {
    for (const std::string family : {"ipv4", "ipv6"}) {
      const std::string setting = "net/" + family + "/neigh/default/" + name;
      // The value is empty in any namespace but the machine's own, which alone has these settings.
      const std::string now = links::ReadSetting(setting);
      if (now.empty() || std::atoi(now.c_str()) >= least) continue;
      if (links::WriteSetting(setting, std::to_string(least)).ok()) {
        log.Info("Raised a kernel limit because of the number of tasks on this node's networks",
                 {{"setting", setting}, {"value", std::to_string(least)}});
      }
    }
  }
}

Status KernelSwitch::UseIpv6() {
  if (!open()) return NotOpen();
  if (uses_ipv6_) return Status::Ok();
  SWARM_RETURN_IF_ERROR(ConnectIpv6(*kernel_, name(), ends_, gateway_));
  uses_ipv6_ = true;
  return Maintain();
}

Status KernelSwitch::Open() {
  if (open()) return Status::Ok();
  SWARM_RETURN_IF_ERROR(MissingRights());
  const auto subnet = links::ParsePrefix(options_.gateway_subnet);
  if (!subnet || subnet->bits > 30) {
    return {Code::kInvalidArgument, "gateway_subnet: " + options_.gateway_subnet +
                                        " is not an IPv4 subnet large enough for tasks"};
  }
  gateway_ = {subnet->Subnet().address + 1, subnet->bits};
  last_address_ = gateway_.address;
  SWARM_ASSIGN_OR_RETURN(SwitchHolder holder, SwitchHolder::Own(options_.state_dir));
  holder_.emplace(std::move(holder));
  const bool adopting = holder_->running();
  const Status status = OpenKernel();
  if (status.ok()) return status;
  if (adopting) {
    // Do not remove an adopted switch: tasks may use it.
    kernel_.reset();
    holder_.reset();
  } else {
    Remove();
  }
  return status.WithContext("cannot prepare overlay networks");
}

Status KernelSwitch::OpenKernel() {
  SWARM_ASSIGN_OR_RETURN(links::NetworkNamespace host, links::NetworkNamespace::Current());
  auto held = holder_->Find();
  const bool fresh = !held.ok();
  if (fresh) {
    held = links::NetworkNamespace::Make();
    if (!held.ok()) return held.status();
    // Start the helper while the namespace is empty, so that some process can always clean up.
    SWARM_RETURN_IF_ERROR(StartHelper(*held));
  }
  SWARM_ASSIGN_OR_RETURN(SwitchKernel kernel,
                         SwitchKernel::Open(std::move(host), std::move(*held)));
  kernel_.emplace(std::move(kernel));
  if (fresh && holder_->used_before()) {
    kernel_->tunnel_retry_time = kNamespaceRemovalTime;
  }
  SWARM_RETURN_IF_ERROR(PrepareSwitch(*kernel_, gateway_));
  SWARM_ASSIGN_OR_RETURN(ends_, ConnectUplink(*kernel_, name()));
  SWARM_RETURN_IF_ERROR(MakeUplinkRules(*kernel_, name(), ends_, gateway_));
  SWARM_RETURN_IF_ERROR(ReadTunnelAddress());
  SWARM_RETURN_IF_ERROR(Adopt());
  SWARM_RETURN_IF_ERROR(AdoptTunnels());
  SWARM_RETURN_IF_ERROR(RemoveOrphans());
  return Maintain();
}

// Adopts the tasks that an earlier run has connected, and removes half-finished connections.
Status KernelSwitch::Adopt() {
  SWARM_ASSIGN_OR_RETURN(const std::vector<links::Link> all, kernel_->links.List());
  std::vector<std::string> known;
  std::string inside = "flush set ip gateway inside\n";
  for (const links::Link& link : all) {
    const bool begun = link.name.starts_with(kBridge) && link.alias.empty();
    if (begun) SWARM_RETURN_IF_ERROR(kernel_->links.Remove(link.name));
    if (!link.name.starts_with(kTaskPort)) continue;
    auto task = PluggedTask::FromAlias(link.alias);
    if (!task) {
      SWARM_RETURN_IF_ERROR(kernel_->links.Remove(link.name));
      continue;
    }
    known.push_back(kNetworkPort + ShortId(task->id) + "-");
    if (!task->outside) inside += InsideElement("add", task->address);
    addresses_[task->address] = task->id;
    if (gateway_.Contains(task->address)) last_address_ = std::max(last_address_, task->address);
    std::string id = task->id;
    tasks_.insert_or_assign(std::move(id), std::move(*task));
  }
  for (const links::Link& link : all) {
    if (link.name.starts_with(kNetworkPort) &&
        std::none_of(known.begin(), known.end(),
                     [&](const std::string& start) { return link.name.starts_with(start); })) {
      SWARM_RETURN_IF_ERROR(kernel_->links.Remove(link.name));
    }
  }
  return RulesInSwitch(inside);
}

// Removes what other switches have left on this host after their swarmd and helper were killed.
Status KernelSwitch::RemoveOrphans() {
  return kernel_->host.Inside([&] {
    for (const std::string& other : SwitchesWithTables(TablesOnHost())) {
      if (!kernel_->host_links.Find(other).ok()) RemoveTraces(other);
    }
    return Status::Ok();
  });
}

Status KernelSwitch::ReadTunnelAddress() {
  tunnel_address_ = local_address_ = {};
  if (options_.tunnel_address.empty()) return Status::Ok();
  const auto wanted = base::IpAddress::Parse(options_.tunnel_address);
  if (!wanted) {
    return {Code::kInvalidArgument,
            "the address for tunnels " + options_.tunnel_address + " is not an IP address"};
  }
  tunnel_address_ = *wanted;
  local_address_ = base::IpAddress::Parse(options_.private_address).value_or(*wanted);
  return Status::Ok();
}

void KernelSwitch::SetTunnelAddress(const std::string& address,
                                    const std::string& private_address) {
  options_.private_address = private_address;
  options_.tunnel_address = address;
  if (!open()) return;
  // The encryption rules stay, so nothing leaves in the clear. Repair removes the old states and
  // policies.
  encryption_.reset();
  WarnIfFailed(ReadTunnelAddress(), "Cannot use an address for tunnels", address);
}

Status KernelSwitch::RecreateUplinkIfDeleted() {
  if (kernel_->host_links.Find(name()).status().code() == Code::kNotFound) uplink_deleted_ = true;
  if (!uplink_deleted_) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(ends_, ConnectUplink(*kernel_, name()));
  SWARM_RETURN_IF_ERROR(MakeUplinkRules(*kernel_, name(), ends_, gateway_));
  if (uses_ipv6_) SWARM_RETURN_IF_ERROR(ConnectIpv6(*kernel_, name(), ends_, gateway_));
  // The kernel has removed the return routes of published ports together with the interface.
  // PublishedPorts sets its rules and routes again when it finds that its tables are missing.
  std::vector<links::FilterTable> tables;
  SWARM_RETURN_IF_ERROR(kernel_->host.Inside([&] {
    tables = TablesOnHost();
    return Status::Ok();
  }));
  std::erase_if(tables, [this](const links::FilterTable& table) { return table.name != name(); });
  if (!tables.empty()) SWARM_RETURN_IF_ERROR(RulesOnHost(RemovalOfTables(tables, name())));
  uplink_deleted_ = false;
  log_.Warn("The interface for the tasks' traffic was deleted, and has been created again",
            {{"interface", name()}});
  return Status::Ok();
}

Status KernelSwitch::Maintain() {
  if (!open()) return NotOpen();
  const Status started = StartHelper(kernel_->inside);
  // Check that the table of TunnelGuard still exists: reloading a firewall removes all tables.
  if (!guard_.tunnel_ids.empty() && !RulesOnHost("list chain " + guard_.Table() + " arriving").ok())
    guard_rules_.clear();
  SWARM_RETURN_IF_ERROR(GuardTunnels());
  SWARM_RETURN_IF_ERROR(started);
  if (!RulesOnHost("list table ip " + name() + "_uplink").ok()) {
    if (encryption_) SWARM_RETURN_IF_ERROR(RulesOnHost(encryption_->Rules(guard_.encrypts_all)));
    SWARM_RETURN_IF_ERROR(MakeUplinkRules(*kernel_, name(), ends_, gateway_));
  }
  SWARM_RETURN_IF_ERROR(TurnOnForwarding(*kernel_, name(), uses_ipv6_, forwarding_rules_, log_));
  std::string advice;
  SWARM_RETURN_IF_ERROR(kernel_->host.Inside([&] {
    advice = firewall_.Open(name(), uses_ipv6_);
    return Status::Ok();
  }));
  if (advice != firewall_advice_ && !advice.empty()) log_.Warn(advice);
  firewall_advice_ = std::move(advice);
  SWARM_RETURN_IF_ERROR(RecreateUplinkIfDeleted());
  SWARM_RETURN_IF_ERROR(RepairUplink(*kernel_, name(), ends_, uses_ipv6_));
  // Look for orphans again: the kernel may have removed a dead switch's uplink after this switch
  // was opened.
  return RemoveOrphans();
}

void KernelSwitch::Remove() {
  if (!holder_) return;
  if (kernel_) {
    WarnIfFailed(RemoveTunnels(kernel_->links), "Cannot remove a tunnel", name());
    const Status status = kernel_->host.Inside([&] {
      RemoveTraces(name());
      return kernel_->host_links.Remove(name());
    });
    WarnIfFailed(status, "Cannot remove the uplink", name());
  }
  tasks_.clear();
  addresses_.clear();
  networks_.clear();
  encryption_.reset();
  guard_.tunnel_ids.clear();
  guard_rules_.clear();
  uses_ipv6_ = false;
  uplink_deleted_ = false;
  kernel_.reset();
  holder_->End();
  holder_.reset();
}

}  // namespace swarm::network_overlay
