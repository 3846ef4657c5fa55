#include "switch_task.h"

#include <sstream>

#include "balancing.h"
#include "switch_names.h"

namespace swarm::network_overlay {
namespace {

// Call this in the task's namespace, before the interface is up.
Status SetInterfaceSettings(const VethPair& cable) {
  if (cable.twin) {
    SWARM_RETURN_IF_ERROR(EnableIpv6("lo"));
    SWARM_RETURN_IF_ERROR(EnableIpv6(cable.name));
  } else {
    const Status status = links::WriteSetting("net/ipv6/conf/" + cable.name + "/disable_ipv6", "1");
    if (!status.ok() && status.code() != Code::kNotFound) return status;
  }
  if (cable.alias.empty()) return Status::Ok();
  for (const KernelSetting& setting : TaskSettings(cable.name)) {
    SWARM_RETURN_IF_ERROR(links::WriteSetting(setting.file, setting.value));
  }
  return Status::Ok();
}

bool IsVethPairInPlace(const Result<links::Link>& port, const Result<links::Link>& end,
                       const VethPair& cable) {
  return port.ok() && end.ok() && port->peer == end->index && end->peer == port->index &&
         port->bridge == cable.bridge && end->mac == cable.mac;
}

// `inside` has the links of the task's namespace. The calling thread must be in that namespace.
Status SetUpVethPair(links::Links& links, links::Links& inside, const links::NetworkNamespace& task,
                     const VethPair& cable, bool own_routes) {
  auto port = links.Find(cable.port);
  auto end = inside.Find(cable.name);
  if (!IsVethPairInPlace(port, end, cable)) {
    SWARM_RETURN_IF_ERROR(links.Remove(cable.port));
    if (inside.Find(cable.name).ok()) {
      return {Code::kAlreadyExists,
              "the namespace has an interface " + cable.name + " already that is not swarmd's"};
    }
    SWARM_RETURN_IF_ERROR(
        links.AddPair({.name = cable.port, .mtu = cable.mtu, .bridge = cable.bridge},
                      {.name = cable.name, .mac = cable.mac, .mtu = cable.mtu, .space = &task}));
    port = links.Find(cable.port);
    end = inside.Find(cable.name);
    if (!port.ok()) return port.status();
    if (!end.ok()) return end.status();
  }
  const bool was_set_up = port->up;  // a new pair is down
  links::LinkChange change{.up = true};
  if (!cable.alias.empty()) change.alias = cable.alias;
  if (cable.isolated) change.isolated = true;
  SWARM_RETURN_IF_ERROR(links.Change(port->index, change));
  SWARM_RETURN_IF_ERROR(SetInterfaceSettings(cable));
  SWARM_RETURN_IF_ERROR(inside.Change(end->index, {.up = true}));
  SWARM_RETURN_IF_ERROR(inside.AddAddress(end->index, cable.address));
  if (cable.twin) SWARM_RETURN_IF_ERROR(inside.AddAddress(end->index, *cable.twin));
  for (const VethPair::StaticRoute& way : cable.static_routes) {
    if (own_routes && was_set_up) break;
    const links::Route route{way.to, way.via, end->index};
    const Status status = own_routes ? inside.AddRoute(route) : inside.SetRoute(route);
    if (status.code() != Code::kAlreadyExists) SWARM_RETURN_IF_ERROR(status);
  }
  NoticeCarrier(links, cable.port);
  NoticeCarrier(inside, cable.name);
  return Status::Ok();
}

}  // namespace

std::vector<std::string> PluggedTask::Ports() const {
  std::vector<std::string> out = {TaskPortName(id)};
  for (std::size_t i = 0; i < interfaces; ++i) out.push_back(NetworkPortName(id, i));
  return out;
}

std::string PluggedTask::ToAlias() const {
  return id + " " + links::AddressText(address) + " " + std::to_string(interfaces) +
         (outside ? " outside" : " inside");
}

std::optional<PluggedTask> PluggedTask::FromAlias(std::string_view alias) {
  std::istringstream words{std::string(alias)};
  PluggedTask task;
  std::string address;
  std::string where;
  if (!(words >> task.id >> address >> task.interfaces >> where)) return std::nullopt;
  const auto parsed = links::ParsePrefix(address);
  if (!parsed) return std::nullopt;
  task.address = parsed->address;
  task.outside = where == "outside";
  return task;
}

Status CreateVethPairs(SwitchKernel& kernel, const links::NetworkNamespace& task,
                       const std::vector<VethPair>& cables, bool own_routes) {
  Status status = task.Inside([&] {
    SWARM_ASSIGN_OR_RETURN(links::Links inside, links::Links::Of(task));
    SWARM_ASSIGN_OR_RETURN(const links::Link loopback, inside.Find("lo"));
    SWARM_RETURN_IF_ERROR(inside.Change(loopback.index, {.up = true}));
    for (const VethPair& cable : cables) {
      SWARM_RETURN_IF_ERROR(SetUpVethPair(kernel.links, inside, task, cable, own_routes));
    }
    return Status::Ok();
  });
  if (status.ok()) return status;
  for (const VethPair& cable : cables) {
    // Ignore errors here: the first error is more useful.
    static_cast<void>(kernel.links.Remove(cable.port));
  }
  return status;
}

}  // namespace swarm::network_overlay
