#include "links/connections.h"

#include <arpa/inet.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack_tcp.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <set>

#include "base/ip_address.h"
#include "errors.h"
#include "links/network_namespace.h"

namespace swarm::links {
namespace {

struct CloseHandle {
  void operator()(nfct_handle* handle) const { nfct_close(handle); }
};
using ConntrackHandle = std::unique_ptr<nfct_handle, CloseHandle>;

struct Search {
  absl::FunctionRef<bool(const nf_conntrack*)> matches;
  nfct_handle* remover = nullptr;
  int removed = 0;
};

int OnConnection(nf_conntrack_msg_type /*type*/, nf_conntrack* connection, void* data) {
  auto* search = static_cast<Search*>(data);
  if (search->matches(connection) && nfct_query(search->remover, NFCT_Q_DESTROY, connection) == 0) {
    ++search->removed;
  }
  return NFCT_CB_CONTINUE;
}

Result<int> ForgetMatching(std::uint32_t family,
                           absl::FunctionRef<bool(const nf_conntrack*)> matches) {
  // Skip the dump if there are no entries: a dump scans the connections of all namespaces.
  if (ReadSetting("net/netfilter/nf_conntrack_count") == "0") return 0;
  // One handle lists the connections while the other removes them.
  const ConntrackHandle reader(nfct_open(CONNTRACK, 0));
  const ConntrackHandle remover(nfct_open(CONNTRACK, 0));
  if (!reader || !remover) return KernelError(errno, "read the kernel's connections");
  Search search{matches, remover.get()};
  nfct_callback_register(reader.get(), NFCT_T_ALL, &OnConnection, &search);
  if (nfct_query(reader.get(), NFCT_Q_DUMP, &family) != 0) {
    return KernelError(errno, "read the kernel's connections");
  }
  return search.removed;
}

bool IsUdp(const nf_conntrack* connection) {
  return nfct_get_attr_u8(connection, ATTR_L4PROTO) == IPPROTO_UDP;
}

// A closed connection is not removed. A new connection may replace it at any time, and would be
// removed instead, because the kernel finds an entry by its addresses and ports.
bool IsClosedTcp(const nf_conntrack* connection) {
  const int state = nfct_get_attr_u8(connection, ATTR_TCP_STATE);
  return state == TCP_CONNTRACK_TIME_WAIT || state == TCP_CONNTRACK_CLOSE;
}

// Returns the source and destination of the first packet, then those of replies.
std::array<base::IpAddress, 4> AddressesOf(const nf_conntrack* connection) {
  constexpr std::array kOfIpv4{ATTR_ORIG_IPV4_SRC, ATTR_ORIG_IPV4_DST, ATTR_REPL_IPV4_SRC,
                               ATTR_REPL_IPV4_DST};
  constexpr std::array kOfIpv6{ATTR_ORIG_IPV6_SRC, ATTR_ORIG_IPV6_DST, ATTR_REPL_IPV6_SRC,
                               ATTR_REPL_IPV6_DST};
  const bool ipv6 = nfct_get_attr_u8(connection, ATTR_L3PROTO) == AF_INET6;
  std::array<base::IpAddress, 4> out;
  for (std::size_t i = 0; i < out.size(); ++i) {
    const void* address = nfct_get_attr(connection, (ipv6 ? kOfIpv6 : kOfIpv4)[i]);
    if (address) out[i] = base::IpAddress::FromBytes(address, ipv6);
  }
  return out;
}

}  // namespace

Result<int> ForgetConnections(const std::vector<std::string>& addresses, Connections which) {
  std::set<base::IpAddress> sought;
  for (const std::string& address : addresses) {
    const auto parsed = base::IpAddress::Parse(address);
    if (!parsed) return Status(Code::kInvalidArgument, address + " is not an IP address");
    sought.insert(*parsed);
  }
  return ForgetMatching(AF_UNSPEC, [&](const nf_conntrack* connection) {
    return (which == Connections::kAll || IsUdp(connection)) && !IsClosedTcp(connection) &&
           std::ranges::any_of(AddressesOf(connection), [&](const base::IpAddress& address) {
             return sought.contains(address);
           });
  });
}

Status ForgetUdpFlows(bool ipv6, absl::FunctionRef<bool(const UdpFlow&)> stale) {
  const auto matches = [&](const nf_conntrack* connection) {
    if (!IsUdp(connection)) return false;
    const auto [source, destination, reply_source, reply_destination] = AddressesOf(connection);
    const std::uint16_t port = ntohs(nfct_get_attr_u16(connection, ATTR_ORIG_PORT_DST));
    return stale({destination, port, reply_source, reply_destination});
  };
  return ForgetMatching(ipv6 ? AF_INET6 : AF_INET, matches).status();
}

}  // namespace swarm::links
