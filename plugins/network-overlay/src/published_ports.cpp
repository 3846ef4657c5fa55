#include "published_ports.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "base/strings.h"
#include "rules_text.h"
#include "services.h"
#include "stale_flows.h"

namespace swarm::network_overlay {
namespace {

using Key = std::tuple<Protocol, std::uint16_t, std::string>;

std::map<Key, const PublishedService*> ByPort(const std::vector<PublishedService>& services) {
  std::map<Key, const PublishedService*> out;
  for (const PublishedService& service : services) {
    out.emplace(Key{service.protocol, service.published, service.address}, &service);
  }
  return out;
}

std::set<std::pair<std::uint16_t, std::string>> UdpPortsOf(
    const std::vector<PublishedService>& services) {
  std::set<std::pair<std::uint16_t, std::string>> out;
  for (const PublishedService& service : services) {
    if (service.protocol == Protocol::kUdp) out.emplace(service.published, service.address);
  }
  return out;
}

// Whether the uplinks differ at most in their other nodes, which ReplaceNodes can update in place.
bool SameExceptNodes(const Uplink& a, const Uplink& b) {
  return std::tie(a.name, a.host_end, a.switch_end, a.gateway_subnet, a.ingress_subnet,
                  a.ingress_address) == std::tie(b.name, b.host_end, b.switch_end, b.gateway_subnet,
                                                 b.ingress_subnet, b.ingress_address);
}

using Number = std::pair<Protocol, std::uint16_t>;

// Sets PublishedService::renumbered where a number is published again at other addresses. Returns
// all addresses of each such number.
std::map<Number, std::string> Renumber(std::vector<PublishedService>& services) {
  std::map<Number, std::string> known;
  std::vector<PublishedService*> repeated;
  for (PublishedService& service : services) {
    const auto [first, is_new] =
        known.try_emplace({service.protocol, service.published}, service.address);
    if (is_new || first->second.empty() || service.address.empty()) continue;
    const std::vector<std::string> taken = base::Split(first->second, ',');
    if (std::ranges::find_first_of(taken, base::Split(service.address, ',')) != taken.end())
      continue;
    first->second += "," + service.address;
    repeated.push_back(&service);
  }
  std::map<Number, std::string> out;
  std::uint16_t next = UINT16_MAX;
  for (PublishedService* service : repeated) {
    while (next > 1 && known.contains({service->protocol, next})) --next;
    service->renumbered = next--;
    const Number number(service->protocol, service->published);
    out[number] = known.at(number);
  }
  return out;
}

bool HasRenumbered(const std::vector<PublishedService>& services) {
  return std::ranges::any_of(services, [](const auto& one) { return one.renumbered != 0; });
}

}  // namespace

Result<std::uint16_t> PublishedPorts::Take(const std::string& uplink, Protocol protocol,
                                           std::uint16_t port, const std::string& address) {
  if (!keeper_) keeper_ = std::make_unique<PortKeeper>(runtime_, uplink, log_);
  auto taken = keeper_->Take(protocol, port, address);
  if (taken.ok()) taken_.emplace(protocol, *taken);
  return taken;
}

void PublishedPorts::TakeAll(const std::string& uplink, std::vector<PublishedService>& services) {
  std::set<std::pair<Protocol, std::uint16_t>> wanted;
  std::set<std::pair<Protocol, std::uint16_t>> refused;
  const std::map<Number, std::string> shared = Renumber(services);
  std::erase_if(services, [&](const PublishedService& service) {
    // A mesh port for a domain is not reserved: other programs may use its number at other
    // addresses.
    if (service.internal) return false;
    const std::pair port(service.protocol, service.published);
    wanted.insert(port);
    const auto taken = Take(uplink, service.protocol, service.published,
                            shared.contains(port) ? shared.at(port) : service.address);
    if (taken.ok()) return false;
    if (refused.empty()) first_refusal_ = taken.status();
    refused.insert(port);
    if (!refused_.contains(port)) {
      log_.Error("A published port does not answer on this node",
                 {{"error", taken.status().message()}});
    }
    return true;
  });
  // Drop a domain's mesh port if a published port has the same number, because the switch cannot
  // tell them apart. This happens while a task's record still lists a mesh port that its service
  // has freed.
  std::erase_if(services, [&wanted](const PublishedService& service) {
    return service.internal && wanted.contains({service.protocol, service.published});
  });
  refused_ = std::move(refused);
  std::erase_if(taken_, [&](const auto& port) {
    if (wanted.contains(port)) return false;
    keeper_->Release(port.first, port.second);
    return true;
  });
}

std::optional<std::string> PublishedPorts::Problem() const {
  if (refused_.empty()) return std::nullopt;
  std::string text = refused_.size() == 1
                         ? "A published port does not answer: "
                         : "Several published ports do not answer; the log names all. The first: ";
  text += first_refusal_.message();
  const bool in_use = first_refusal_.code() == Code::kAlreadyExists;
  return text + (in_use ? ", or stop that program, which `ss -anp` shows." : ".");
}

std::set<std::uint16_t> PublishedPorts::Refused(Protocol protocol) const {
  std::set<std::uint16_t> ports;
  for (const auto& port : refused_) {
    if (port.first == protocol) ports.insert(port.second);
  }
  return ports;
}

Status PublishedPorts::Set(Switch& to, const Uplink& uplink,
                           std::vector<PublishedService> services) {
  TakeAll(uplink.name, services);
  std::vector<PublishedService> with_ipv6 = ForIpv6(services);
  SWARM_RETURN_IF_ERROR(Apply(to, known_, {uplink, std::move(services)}));
  if (!with_ipv6.empty() && Switch::KernelHasIpv6()) SWARM_RETURN_IF_ERROR(to.UseIpv6());
  if (!to.uses_ipv6()) return Status::Ok();
  return Apply(to, known_ipv6_, {ForIpv6(uplink), std::move(with_ipv6)}).WithContext("IPv6");
}

bool PublishedPorts::NeedsRepair(Switch& in) {
  for (std::optional<Known>* known : {&known_, &known_ipv6_}) {
    // Compare handles, because a firewall may also have replaced the table by an old saved copy.
    if (*known && ((*known)->table == 0 || TableOnHost((*known)->uplink) != (*known)->table)) {
      known->reset();
    }
  }
  return !known_ || (in.uses_ipv6() && !known_ipv6_) || !refused_.empty();
}

Status PublishedPorts::Apply(Switch& to, std::optional<Known>& known, Known wanted) {
  const auto before = std::exchange(known, std::nullopt);
  // Ports with the same number share an element, so they cannot be changed one by one.
  const bool changeable = before && SameExceptNodes(before->uplink, wanted.uplink) &&
                          (before->services == wanted.services ||
                           (!HasRenumbered(before->services) && !HasRenumbered(wanted.services)));
  // An incremental change fails if another program has modified the rules.
  const bool changed = changeable && Change(to, *before, wanted).ok();
  if (!changed) SWARM_RETURN_IF_ERROR(SetAll(to, wanted));
  wanted.table = changed ? before->table : TableOnHost(wanted.uplink);
  if (!changed || UdpPortsOf(before->services) != UdpPortsOf(wanted.services)) {
    if (const Status status = ForgetStaleFlows(wanted.uplink, wanted.services); !status.ok()) {
      log_.Warn(
          "UDP clients that started sending before their port was published may get no answer",
          {{"error", status.message()}});
    }
  }
  known = std::move(wanted);
  return Status::Ok();
}

std::uint64_t PublishedPorts::TableOnHost(const Uplink& uplink) {
  return ruleset_.TableHandle(TableOf(uplink).name, uplink.ipv6);
}

Status PublishedPorts::SetAll(Switch& to, const Known& wanted) {
  SWARM_RETURN_IF_ERROR(to.RulesInSwitch(SwitchRules(wanted.uplink, wanted.services)));
  SWARM_RETURN_IF_ERROR(to.SetReturnRoutes(ReturnRoutes(wanted.uplink), wanted.uplink.ipv6));
  return to.RulesOnHost(HostRules(wanted.uplink, wanted.services));
}

Status PublishedPorts::Change(Switch& to, const Known& before, const Known& wanted) {
  std::string in_switch;
  std::string on_host;
  if (before.uplink.ingress_nodes != wanted.uplink.ingress_nodes) {
    in_switch = ReplaceNodes(before.uplink, wanted.uplink);
    SWARM_RETURN_IF_ERROR(to.SetReturnRoutes(ReturnRoutes(wanted.uplink), wanted.uplink.ipv6));
  }
  const auto old = ByPort(before.services);
  const auto fresh = ByPort(wanted.services);
  const PublishedService none;
  const auto replace = [&](const PublishedService& a, const PublishedService& b) {
    in_switch += ReplaceInSwitch(wanted.uplink, a, b);
    on_host += ReplaceOnHost(wanted.uplink, a, b);
  };
  for (const auto& [key, service] : old) {
    if (!fresh.contains(key)) replace(*service, none);
  }
  for (const auto& [key, service] : fresh) {
    const auto known = old.find(key);
    if (known == old.end()) {
      replace(none, *service);
    } else if (*known->second != *service) {
      replace(*known->second, *service);
    }
  }
  if (!in_switch.empty()) SWARM_RETURN_IF_ERROR(to.RulesInSwitch(in_switch));
  return on_host.empty() ? Status::Ok() : to.RulesOnHost(on_host);
}

}  // namespace swarm::network_overlay
