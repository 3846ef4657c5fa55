// What a host needs to let the packets of tasks through.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <sstream>

#include "links/nft.h"
#include "switch_traces.h"
#include "switch_uplink.h"

namespace swarm::network_overlay {
namespace {

// Rules of iptables-legacy cannot be read with nftables.
bool HasLegacyRules() {
  const links::Descriptor file(open("/proc/thread-self/net/ip_tables_names", O_RDONLY | O_CLOEXEC));
  std::string names(256, '\0');
  const ssize_t size = file ? read(file.get(), names.data(), names.size()) : 0;
  names.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  return names.find("filter") != std::string::npos;
}

std::string Advice(const std::string& chain, const std::string& name) {
  return "the chain \"" + chain +
         "\" of this host drops what tasks send to others; run: nft insert " + "rule " + chain +
         " iifname " + name + " accept; nft insert rule " + chain + " oifname " + name + " accept";
}

// firewalld lets an interface through once it is in a zone that does.
std::string FirewalldAdvice(const std::string& chains, const std::string& name) {
  if (chains.find("table inet firewalld") == std::string::npos ||
      links::RunNft("list table inet firewalld").output.find('"' + name + '"') !=
          std::string::npos) {
    return {};
  }
  return "firewalld may drop what tasks send to others; run: firewall-cmd --permanent "
         "--zone=trusted --add-interface=" +
         name + "; firewall-cmd --reload";
}

// Both rules go last, so that the operator's rules in DOCKER-USER guard published ports, and Docker
// may keep its containers closed to tasks. Older releases put one of them into DOCKER-USER.
Status PassDocker(const std::string& name) {
  constexpr int kRules = 2;
  const std::string there = RemovalOfRules(links::RunNft(kFilterTable).output, name);
  if (std::count(there.begin(), there.end(), '\n') == kRules &&
      there.find("DOCKER-USER") == std::string::npos) {
    return Status::Ok();
  }
  const links::NftResult result =
      links::RunNft(there + "add rule ip filter FORWARD oifname \"" + name +
                    "\" accept\nadd rule ip filter FORWARD iifname \"" + name + "\" accept\n");
  if (result.ok) return Status::Ok();
  return {Code::kFailedPrecondition, "cannot add rules to those of Docker: " + result.output};
}

// Drops what the host did not forward before. `families`: "ipv4", "ipv6" or both. With the module
// br_netfilter, frames that stay on one bridge come through this hook as well.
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
    if (link.kind != "bridge") continue;
    const std::string index = std::to_string(link.index);
    rules.append("    iif ").append(index).append(" oif ").append(index).append(" accept\n");
  }
  return rules + "    meta nfproto { " + families + " } drop\n  }\n}\n";
}

// A host that forwards ignores its routers unless it is told otherwise, and would lose its routes.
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

Status TurnOn(const links::Links& host, bool ipv6, const Logger& log) {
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

std::vector<std::string> ChainsThatDrop(const std::string& chains, bool also_ipv6) {
  std::vector<std::string> found;
  std::string table;
  std::string chain;
  std::istringstream lines(chains);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string kind;
    words >> kind;
    if (kind == "table") {
      std::string name;
      words >> table >> name;
      table.append(" ").append(name);
    } else if (kind == "chain") {
      words >> chain;
    } else if (line.find("hook forward") != std::string::npos &&
               line.find("policy drop") != std::string::npos &&
               (table.starts_with("ip ") || table.starts_with("inet ") ||
                (also_ipv6 && table.starts_with("ip6 ")))) {
      found.push_back(table);
      found.back().append(" ").append(chain);
    }
  }
  return found;
}

Status TurnOnForwarding(const SwitchKernel& kernel, const std::string& name, bool ipv6,
                        std::string& guard, const Logger& log) {
  return kernel.host.Inside([&] {
    std::string families = ReadForwarding(false) == IpForwarding::kForAll ? "" : "ipv4";
    // Another switch may have turned it on, and the last one turns it off.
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
    SWARM_RETURN_IF_ERROR(TurnOn(kernel.host_links, false, log));
    return ipv6 ? TurnOn(kernel.host_links, true, log) : Status::Ok();
  });
}

Result<std::string> PassFirewall(const SwitchKernel& kernel, const std::string& name, bool ipv6) {
  std::string advice;
  const Status status = kernel.host.Inside([&] {
    const std::string chains = links::RunNft("list chains").output;
    for (const std::string& chain : ChainsThatDrop(chains, ipv6)) {
      const bool docker =
          chain == "ip filter FORWARD" && links::RunNft("list chain ip filter DOCKER-USER").ok;
      if (docker) {
        SWARM_RETURN_IF_ERROR(PassDocker(name));
      } else {
        advice += (advice.empty() ? "" : "; ") + Advice(chain, name);
      }
    }
    if (advice.empty()) advice = FirewalldAdvice(chains, name);
    if (advice.empty() && HasLegacyRules()) {
      advice =
          "this host has rules of iptables-legacy; if tasks reach no others, run: "
          "iptables-legacy -I FORWARD -i " +
          name + " -j ACCEPT; iptables-legacy -I FORWARD -o " + name + " -j ACCEPT";
    }
    return Status::Ok();
  });
  if (!status.ok()) return status;
  return advice;
}

}  // namespace swarm::network_overlay
