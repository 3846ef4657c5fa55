#include "stale_flows.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "base/strings.h"
#include "links/connections.h"
#include "links/links.h"

namespace swarm::network_overlay {

Status ForgetStaleFlows(const Uplink& uplink, const std::vector<PublishedService>& services) {
  const auto switch_end = base::IpAddress::Parse(uplink.switch_end);
  if (!switch_end) return Status::Ok();
  // Maps each UDP port to the addresses to which it is restricted.
  std::map<std::uint16_t, std::set<base::IpAddress>> ports;
  for (const PublishedService& service : services) {
    if (service.protocol != Protocol::kUdp) continue;
    std::set<base::IpAddress> addresses;
    for (const std::string& text : base::Split(service.address, ',')) {
      if (const auto address = base::IpAddress::Parse(text)) addresses.insert(*address);
    }
    if (service.renumbered != 0) ports[service.published].merge(addresses);
    ports.emplace(service.published, std::move(addresses));
  }
  SWARM_ASSIGN_OR_RETURN(const auto host, links::NetworkNamespace::Current());
  SWARM_ASSIGN_OR_RETURN(const links::Links interfaces, links::Links::Of(host));
  SWARM_ASSIGN_OR_RETURN(const auto prefixes, interfaces.AllAddresses());
  std::set<base::IpAddress> own;
  for (const base::IpPrefix& prefix : prefixes) own.insert(prefix.address);

  return links::ForgetUdpFlows(uplink.ipv6, [&](const links::UdpFlow& flow) {
    if (!flow.destination.loopback() && !own.contains(flow.destination)) {
      // The flow goes to another machine. It is stale if a task began it while the masquerading
      // rule was missing.
      return flow.reply_destination == *switch_end;
    }
    const auto port = ports.find(flow.port);
    const bool published =
        port != ports.end() && (port->second.empty() || port->second.contains(flow.destination));
    return published != (flow.reply_source == *switch_end);
  });
}

}  // namespace swarm::network_overlay
