// What a host needs to let the packets of tasks through.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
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

// What goes to tasks comes before Docker's rules. What comes from them goes last: Docker may keep
// its containers closed to them.
Status PassDocker(const std::string& name) {
  constexpr int kRules = 2;
  const std::string there = RemovalOfRules(links::RunNft(kFilterTable).output, name);
  if (std::count(there.begin(), there.end(), '\n') == kRules) return Status::Ok();
  const links::NftResult result =
      links::RunNft(there + "insert rule ip filter DOCKER-USER oifname \"" + name +
                    "\" accept\nadd rule ip filter FORWARD iifname \"" + name + "\" accept\n");
  if (result.ok) return Status::Ok();
  return {Code::kFailedPrecondition, "cannot add rules to those of Docker: " + result.output};
}

// A host that forwards ignores its routers unless it is told otherwise, and would lose its routes.
Status ForwardIpv6(const links::Links& host) {
  SWARM_ASSIGN_OR_RETURN(const std::vector<links::Link> all, host.List());
  for (const links::Link& link : all) {
    const std::string folder = "net/ipv6/conf/" + link.name;
    if (links::ReadSetting(folder + "/accept_ra") == "1" &&
        links::ReadSetting(folder + "/forwarding") == "0") {
      SWARM_RETURN_IF_ERROR(links::WriteSetting(folder + "/accept_ra", "2"));
    }
  }
  return links::WriteSetting(kIpv6Forwarding, "1");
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

Result<std::string> AllowForwarding(const SwitchKernel& kernel, const std::string& name, bool ipv6,
                                    const Logger& log) {
  std::string advice;
  const Status status = kernel.host.Inside([&] {
    if (links::ReadSetting(kForwarding) != "1") {
      SWARM_RETURN_IF_ERROR(links::WriteSetting(kForwarding, "1"));
      log.Info("Turned on net.ipv4.ip_forward on this host, because tasks reach others through it");
    }
    if (ipv6 && links::ReadSetting(kIpv6Forwarding) != "1") {
      SWARM_RETURN_IF_ERROR(ForwardIpv6(kernel.host_links));
      log.Info("Turned on net.ipv6.conf.all.forwarding on this host, because a service uses IPv6");
    }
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
