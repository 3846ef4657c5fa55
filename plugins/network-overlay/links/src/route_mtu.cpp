#include "links/route_mtu.h"

#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <netlink/attr.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <vector>

#include "dump.h"
#include "errors.h"
#include "links/links.h"
#include "netlink.h"

namespace swarm::links {
namespace {

constexpr std::uint32_t kLeastIpv6RouteMtu = 1280;

// Returns 0 if the route has no MTU, and nothing if it has other metrics, which someone has tuned.
std::optional<std::uint32_t> MtuInMetrics(nlattr* metrics) {
  std::uint32_t mtu = 0;
  if (metrics == nullptr) return mtu;
  int left = nla_len(metrics);
  for (auto* one = static_cast<nlattr*>(nla_data(metrics)); nla_ok(one, left) != 0;
       one = nla_next(one, &left)) {
    if (nla_type(one) != RTAX_MTU) return std::nullopt;
    mtu = nla_get_u32(one);
  }
  return mtu;
}

// Returns the message that gives a listed route this MTU, or nothing if no change is needed.
std::optional<NetlinkMessage> RouteWithMtu(nlmsghdr* listed, std::uint32_t link,
                                           std::uint32_t mtu) {
  std::array<nlattr*, RTA_MAX + 1> fields{};
  if (nlmsg_parse(listed, sizeof(rtmsg), fields.data(), RTA_MAX, nullptr) < 0) return std::nullopt;
  rtmsg header = *static_cast<const rtmsg*>(nlmsg_data(listed));
  const bool ipv6 = header.rtm_family == AF_INET6;
  if ((!ipv6 && header.rtm_family != AF_INET) || header.rtm_type != RTN_UNICAST ||
      header.rtm_table == RT_TABLE_LOCAL || (header.rtm_flags & RTM_F_CLONED) != 0 ||
      fields[RTA_OIF] == nullptr || nla_get_u32(fields[RTA_OIF]) != link) {
    return std::nullopt;
  }
  // Skip fe80::/64. Every interface has such a route, so the kernel would replace the route of the
  // first interface instead of this one.
  const base::IpAddress to = AddressIn(fields[RTA_DST]);
  if (ipv6 && to.data()[0] == 0xfe) return std::nullopt;
  if (ipv6 && mtu != 0) mtu = std::max(mtu, kLeastIpv6RouteMtu);
  if (MtuInMetrics(fields[RTA_METRICS]).value_or(mtu) == mtu) return std::nullopt;
  // The other flags report the link's state, and the kernel refuses them in a request.
  header.rtm_flags &= RTNH_F_ONLINK;
  NetlinkMessage message(RTM_NEWROUTE, NLM_F_REPLACE, header);
  for (const int kept : {RTA_DST, RTA_GATEWAY, RTA_OIF, RTA_PRIORITY, RTA_PREFSRC, RTA_TABLE}) {
    if (fields[kept] != nullptr) message.Put(kept, nla_data(fields[kept]), nla_len(fields[kept]));
  }
  if (mtu != 0) message.Nest(RTA_METRICS, [&] { message.Put(RTAX_MTU, mtu); });
  return message;
}

}  // namespace

Status SetRouteMtu(const std::string& interface, int mtu) {
  const std::string what = "set the MTU of the routes through " + interface;
  SWARM_ASSIGN_OR_RETURN(const NetworkNamespace here, NetworkNamespace::Current());
  SWARM_ASSIGN_OR_RETURN(const Links links, Links::Of(here));
  SWARM_ASSIGN_OR_RETURN(const Link link, links.Find(interface));
  const auto socket = NetlinkSocket::Open();
  if (!socket) return KernelError(errno, what);
  auto changes = Dump<NetlinkMessage>(
      *socket, "list routes", [] { return NetlinkMessage(RTM_GETROUTE, NLM_F_DUMP, rtmsg{}); },
      [&](nlmsghdr* answer, std::vector<NetlinkMessage>& out) {
        auto change = RouteWithMtu(answer, link.index, mtu);
        if (change) out.push_back(*std::move(change));
      });
  if (!changes.ok()) return changes.status();
  for (NetlinkMessage& change : *changes) {
    if (const int error = socket->Ask(change); error != 0) return KernelError(error, what);
  }
  return Status::Ok();
}

}  // namespace swarm::links
