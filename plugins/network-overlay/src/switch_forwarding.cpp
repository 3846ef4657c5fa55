// Turns the host's IP forwarding on, for the packets of tasks only.
#include <cerrno>
#include <cstring>

#include "links/nft.h"
#include "switch_uplink.h"

namespace swarm::network_overlay {
namespace {

// Returns rules that drop the packets which the host did not forward before. `families` is "ipv4",
// "ipv6" or both. With the module br_netfilter, frames that stay on one bridge pass this hook too.
Result<std::string> GuardRules(const links::Links& host, const std::string& table,
                               const std::string& families) {
  SWARM_ASSIGN_OR_RETURN(const std::vector<links::Link> all, host.List());
  std::string rules = "table " + table +
                      " {\n"
                      "  chain forward {\n"
                      "    type filter hook forward priority filter; policy accept;\n"
                      "    iifname \"swarm*\" accept\n"
                      "    oifname \"swarm*\" accept\n";
  for (const links::Link& link : all) {
    const std::string index = std::to_string(link.index);
    for (const std::string family : {"ipv4", "ipv6"}) {
      if (families.find(family) == families.npos || !ForwardsFrom(family == "ipv6", link.name))
        continue;
      rules.append("    iif ")
          .append(index)
          .append(" meta nfproto ")
          .append(family)
          .append(" accept\n");
    }
    if (link.kind != "bridge") continue;
    rules.append("    iif ").append(index).append(" oif ").append(index).append(" accept\n");
  }
  return rules + "    meta nfproto { " + families + " } drop\n  }\n}\n";
}

// A forwarding host ignores router advertisements by default, and so would lose its routes.
Status KeepRouterAdvertisements(const links::Links& host) {
  SWARM_ASSIGN_OR_RETURN(const std::vector<links::Link> all, host.List());
  for (const links::Link& link : all) {
    const std::string folder = "net/ipv6/conf/" + link.name;
    if (links::ReadSetting(folder + "/accept_ra") == "1" &&
        links::ReadSetting(folder + "/forwarding") == "0") {
      SWARM_RETURN_IF_ERROR(links::WriteSetting(folder + "/accept_ra", "2"));
    }
  }
  return Status::Ok();
}

Status TurnOnFamily(const links::Links& host, bool ipv6, const Logger& log) {
  if (ReadForwarding(ipv6) != IpForwarding::kOff) return Status::Ok();
  if (ipv6) SWARM_RETURN_IF_ERROR(KeepRouterAdvertisements(host));
  const std::string setting = ipv6 ? "net.ipv6.conf.all.forwarding" : "net.ipv4.ip_forward";
  if (!WriteForwarding(ipv6, IpForwarding::kForTasks)) {
    return {Code::kFailedPrecondition, "cannot turn on " + setting + ": " + std::strerror(errno)};
  }
  log.Info("Turned on forwarding for tasks only; set it to 1 if this host is to forward for others",
           {{"setting", setting}});
  return Status::Ok();
}

}  // namespace

Status TurnOnForwarding(const SwitchKernel& kernel, const std::string& name, bool ipv6,
                        std::string& guard, const Logger& log) {
  return kernel.host.Inside([&] {
    std::string families = ReadForwarding(false) == IpForwarding::kForAll ? "" : "ipv4";
    // Restrict IPv6 also if another swarmd on this host has turned its forwarding on, because it
    // stays on until the last swarmd has removed its networks.
    const IpForwarding of_ipv6 = ReadForwarding(true);
    if (of_ipv6 == IpForwarding::kForTasks || (ipv6 && of_ipv6 == IpForwarding::kOff)) {
      families += families.empty() ? "ipv6" : ", ipv6";
    }
    const std::string table = "inet " + name + "_forward";
    std::string wanted;
    if (!families.empty()) {
      SWARM_ASSIGN_OR_RETURN(wanted, GuardRules(kernel.host_links, table, families));
    }
    if (wanted != guard || links::RunNft("list table " + table).ok == wanted.empty()) {
      SWARM_RETURN_IF_ERROR(ApplyRules(
          kernel.host, "add table " + table + "\ndelete table " + table + "\n" + wanted));
      guard = std::move(wanted);
    }
    SWARM_RETURN_IF_ERROR(TurnOnFamily(kernel.host_links, false, log));
    return ipv6 ? TurnOnFamily(kernel.host_links, true, log) : Status::Ok();
  });
}

}  // namespace swarm::network_overlay
