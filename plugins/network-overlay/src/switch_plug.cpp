#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>

#include "addresses.h"
#include "kernel_switch.h"
#include "switch_names.h"
#include "switch_other_networks.h"
#include "switch_reuse.h"

namespace swarm::network_overlay {
namespace {

Status TaskError(const TaskPlug& plug, const std::string& what) {
  return {Code::kFailedPrecondition, "task " + plug.task_id + ": " + what};
}

// Turns off SCTP's address scoping. With it, SCTP would not answer clients from the task's address
// at the gateway, which is link-local.
Status AllowSctp() {
  // The first socket makes the kernel load the protocol, with its settings.
  if (!base::Fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, IPPROTO_SCTP))) return Status::Ok();
  return links::WriteSetting("net/sctp/addr_scope_policy", "0");
}

// With `inside`, the task reaches nothing beyond the gateway.
std::string InsideScript(std::uint32_t address, bool inside) {
  // Add the element first, because deleting a missing element fails.
  return InsideElement("add", address) + (inside ? "" : InsideElement("delete", address));
}

bool LeadsToGateway(const VethPair& cable) { return !cable.alias.empty(); }

}  // namespace

std::string InsideElement(const char* action, std::uint32_t address) {
  return std::string(action) + " element ip gateway inside { " + links::AddressText(address) +
         " }\n";
}

// Assigns addresses in rotation, so that connections to an exited task do not soon reach another.
Result<std::uint32_t> KernelSwitch::FreeAddress() {
  const std::uint32_t first = gateway_.address + 1;
  const std::uint32_t last = (gateway_.address | ~gateway_.mask()) - 1;
  for (std::uint32_t tried = first; tried <= last; ++tried) {
    last_address_ = last_address_ >= last ? first : last_address_ + 1;
    if (!addresses_.contains(last_address_)) return last_address_;
  }
  return Status(Code::kResourceExhausted, "all addresses of " + gateway_.Subnet().ToString() +
                                              " belong to tasks; choose a larger gateway_subnet");
}

Result<std::uint32_t> KernelSwitch::AddressFor(const TaskPlug& plug) {
  if (!plug.way_out) return FreeAddress();
  const auto own = links::ParsePrefix(plug.interfaces.at(*plug.way_out).address);
  // Use the task's address on that network, unless it is taken: a task of a removed network may
  // have the same address while it stops.
  if (own && !addresses_.contains(own->address)) return own->address;
  return FreeAddress();
}

// Lets the task at the end of the veth pair `cable` use the bridge of its network as its gateway.
Status KernelSwitch::MakeGateway(const std::string& network, const VethPair& cable) {
  // No task on this network may spoof the address of another network's task.
  SWARM_RETURN_IF_ERROR(kernel_->inside.Inside([&] {
    return links::WriteSetting("net/ipv4/conf/" + BridgeName(network) + "/rp_filter", "1");
  }));
  // Add a route to the task, as the bridge of a removed network with the same subnet may still
  // exist.
  SWARM_RETURN_IF_ERROR(kernel_->links.SetRoute({{cable.address.address}, 0, cable.bridge}));
  return kernel_->links.Change(cable.bridge, {.group = kGatewayGroup});
}

Result<std::vector<VethPair>> KernelSwitch::CablesOf(const TaskPlug& plug,
                                                     const PluggedTask& task) const {
  std::vector<VethPair> cables;
  // A standalone container's engine numbers its own interfaces from eth0 on, even if those names
  // are taken. So use another prefix there.
  const std::string prefix = plug.standalone ? "swarm" : "eth";
  bool ipv6 = false;
  for (const TaskPlug::Interface& interface : plug.interfaces) {
    const auto found = networks_.find(interface.network);
    if (found == networks_.end()) {
      return TaskError(plug, "network " + interface.network + " is not set up on this node");
    }
    const SwitchNetwork& network = found->second;
    const auto address = links::ParsePrefix(interface.address);
    const auto* own = address ? network.SegmentOf(address->address) : nullptr;
    if (!own) {
      return TaskError(
          plug, "network " + network.network().name + " has no subnet with " + interface.address);
    }
    VethPair cable{.port = NetworkPortName(plug.task_id, cables.size()),
                   .bridge = network.bridge(),
                   .name = prefix + std::to_string(cables.size()),
                   .mac = interface.mac.empty() ? links::MacOf(address->address) : interface.mac,
                   .mtu = network.network().mtu,
                   .address = {address->address, own->subnet.bits}};
    if (const auto& subnet = network.network().ipv6_subnet) {
      cable.twin.emplace(subnet->address.WithNumber(address->address), subnet->bits);
      ipv6 = true;
    }
    for (const SwitchNetwork::Segment& other : network.segments()) {
      if (&other != own) cable.static_routes.push_back({other.subnet, own->gateway});
    }
    if (address->address == task.address) {
      cable.port = TaskPortName(plug.task_id);
      cable.alias = task.ToAlias();
      cable.static_routes.push_back({{0, 0}, own->gateway});
    }
    cables.push_back(std::move(cable));
  }
  if (std::ranges::any_of(cables, LeadsToGateway)) return cables;
  SWARM_ASSIGN_OR_RETURN(const links::Link gateway, kernel_->links.Find(kGateway));
  VethPair cable{.port = TaskPortName(plug.task_id),
                 .bridge = gateway.index,
                 .name = prefix + std::to_string(cables.size()),
                 .mac = links::MacOf(task.address),
                 .mtu = gateway.mtu,
                 .address = {task.address, gateway_.bits},
                 .alias = task.ToAlias(),
                 .isolated = true};
  if (plug.outside) cable.static_routes.push_back({{0, 0}, gateway_.address});
  if (plug.outside && ipv6) {
    cable.twin = OwnTwin(cable.address);
    cable.static_routes.push_back(
        {{base::IpAddress::Unspecified(true), 0}, OwnTwin(gateway_).address});
  }
  cables.push_back(std::move(cable));
  return cables;
}

Result<std::string> KernelSwitch::Plug(const TaskPlug& plug) {
  if (!open()) return NotOpen();
  if (plug.task_id.empty() || plug.task_id.contains(' ')) {
    return Status(Code::kInvalidArgument, "\"" + plug.task_id + "\" is not a task ID");
  }
  SWARM_ASSIGN_OR_RETURN(links::NetworkNamespace space,
                         links::NetworkNamespace::At(plug.network_namespace));
  if (space.Is(kernel_->host) || space.Is(kernel_->inside)) {
    return TaskError(plug, plug.network_namespace + " is not a network namespace of its own");
  }
  const auto known = tasks_.find(plug.task_id);
  PluggedTask task{
      .id = plug.task_id, .interfaces = plug.interfaces.size(), .outside = plug.outside};
  if (known != tasks_.end()) {
    task.address = known->second.address;
    if (known->second.interfaces != task.interfaces || known->second.outside != task.outside) {
      SWARM_RETURN_IF_ERROR(kernel_->links.RemoveAll(known->second.Ports()));
    }
  } else {
    SWARM_ASSIGN_OR_RETURN(task.address, AddressFor(plug));
    if (plug.leftovers != TaskPlug::Leftovers::kNone)
      SWARM_RETURN_IF_ERROR(RemoveEarlierTask(space, plug.leftovers == TaskPlug::Leftovers::kAll));
  }
  SWARM_ASSIGN_OR_RETURN(std::vector<VethPair> cables, CablesOf(plug, task));
  if (plug.other_networks) {
    SWARM_ASSIGN_OR_RETURN(task.other_routes, FitBesideOtherNetworks(*kernel_, space, cables));
  }
  if (cables.back().twin) SWARM_RETURN_IF_ERROR(UseIpv6());
  const bool was_inside = known != tasks_.end() && !known->second.outside;
  if (was_inside != !task.outside) {
    SWARM_RETURN_IF_ERROR(RulesInSwitch(InsideScript(task.address, !task.outside)));
  }
  for (const TaskPlug::Interface& interface : plug.interfaces) {
    task.networks.push_back(interface.network);
  }
  task.way_out =
      static_cast<std::size_t>(std::ranges::find_if(cables, LeadsToGateway) - cables.begin());
  const VethPair& way_out = cables[task.way_out];
  Status status = CreateVethPairs(*kernel_, space, cables, plug.own_routes);
  if (status.ok() && task.way_out < task.networks.size())
    status = MakeGateway(task.networks[task.way_out], way_out);
  if (status.ok() && plug.sctp) status = space.Inside(&AllowSctp);
  if (status.ok() && !task.networks.empty()) {
    status = space.Inside([&] {
      SWARM_ASSIGN_OR_RETURN(task.nftables, links::NftSocket::Open());
      return Status::Ok();
    });
  }
  if (status.ok()) {
    status = kernel_->links.SetNeighbour(way_out.bridge, {task.address, way_out.mac});
  }
  task.space.emplace(std::move(space));
  if (!status.ok()) {
    std::vector<PluggedTask> failed;
    failed.push_back(std::move(task));
    CleanUpTasks(failed);
    return status.WithContext("task " + plug.task_id);
  }
  task.ingress = plug.ingress;
  task.standalone = plug.standalone;
  for (const VethPair& cable : cables) task.interface_names.push_back(cable.name);
  SetTaskRouteMtu(task, false);
  // A bridge gets its carrier with its first port.
  NoticeCarrier(kernel_->links, kGateway);
  for (const std::string& id : task.networks) NoticeCarrier(kernel_->links, BridgeName(id));
  const std::string address = links::AddressText(task.address);
  addresses_[task.address] = plug.task_id;
  tasks_.insert_or_assign(plug.task_id, std::move(task));
  if (plug.other_networks) SWARM_RETURN_IF_ERROR(SetOtherNetworksRules());
  return address;
}

Status KernelSwitch::SetOtherNetworksRules() {
  std::vector<const PluggedTask*> tasks;
  tasks.reserve(tasks_.size());
  for (const auto& [id, task] : tasks_) tasks.push_back(&task);
  return RulesInSwitch(OtherNetworksRules(tasks));
}

void KernelSwitch::Unplug(const std::vector<std::string>& task_ids) {
  std::vector<PluggedTask> tasks;
  for (const std::string& id : task_ids) {
    if (auto entry = tasks_.extract(id)) tasks.push_back(std::move(entry.mapped()));
  }
  if (open() && !tasks.empty()) CleanUpTasks(tasks);
}

// Removes the tasks' veth pairs, rules and addresses.
void KernelSwitch::CleanUpTasks(const std::vector<PluggedTask>& tasks) {
  constexpr const char* kFailure = "Cannot disconnect a task";
  const auto gateway = kernel_->links.Find(kGateway);
  std::vector<std::string> ports;
  std::string script;
  bool other_networks = false;
  for (const PluggedTask& task : tasks) {
    // A task of an earlier run has no `space`, and its networks are unknown. Assume that it also
    // has networks of a container engine.
    other_networks |= !task.space || !task.other_routes.empty();
    for (std::string& port : task.Ports()) ports.push_back(std::move(port));
    // Clean up the gateway bridge only. On a network's bridge, the entries stay valid for later
    // tasks.
    if (gateway.ok() && gateway_.Contains(task.address)) {
      WarnIfFailed(kernel_->links.RemoveNeighbour(gateway->index, task.address), kFailure, task.id);
    }
    if (!task.outside) script += InsideScript(task.address, false);
    // Flush the task's tracked connections first. While a namespace has connections, the kernel
    // scans those of all namespaces for each interface, address and timeout policy that is removed
    // with the namespace.
    if (task.nftables) WarnIfFailed(task.nftables->FlushConnections(), kFailure, task.id);
    if (task.standalone && task.space) {
      const std::string rules =
          RemoveTaskRules(false) + (KernelHasIpv6() ? RemoveTaskRules(true) : "");
      WarnIfFailed(ApplyRules(*task.space, rules), kFailure, task.id);
    }
    addresses_.erase(task.address);
    tasks_.erase(task.id);
  }
  WarnIfFailed(kernel_->links.RemoveAll(ports), kFailure, tasks.front().id);
  if (other_networks) WarnIfFailed(SetOtherNetworksRules(), kFailure, tasks.front().id);
  if (!script.empty()) WarnIfFailed(RulesInSwitch(script), kFailure, tasks.front().id);
}

std::vector<std::string> KernelSwitch::Plugged() const {
  std::vector<std::string> out;
  out.reserve(tasks_.size());
  for (const auto& [id, task] : tasks_) out.push_back(id);
  return out;
}

}  // namespace swarm::network_overlay
