#include "links/connections.h"

#include <arpa/inet.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack.h>

#include <array>
#include <cerrno>
#include <memory>
#include <set>

#include "errors.h"
#include "links/ip_address.h"
#include "links/network_namespace.h"

namespace swarm::links {
namespace {

struct CloseHandle {
  void operator()(nfct_handle* handle) const { nfct_close(handle); }
};
using ConntrackHandle = std::unique_ptr<nfct_handle, CloseHandle>;

struct Search {
  std::set<IpAddress> addresses;
  Connections which = Connections::kAll;
  nfct_handle* remover = nullptr;
  int removed = 0;
};

int OnConnection(nf_conntrack_msg_type /*type*/, nf_conntrack* connection, void* data) {
  auto* search = static_cast<Search*>(data);
  if (search->which == Connections::kUdp &&
      nfct_get_attr_u8(connection, ATTR_L4PROTO) != IPPROTO_UDP) {
    return NFCT_CB_CONTINUE;
  }
  constexpr std::array kOfIpv4{ATTR_ORIG_IPV4_SRC, ATTR_ORIG_IPV4_DST, ATTR_REPL_IPV4_SRC,
                               ATTR_REPL_IPV4_DST};
  constexpr std::array kOfIpv6{ATTR_ORIG_IPV6_SRC, ATTR_ORIG_IPV6_DST, ATTR_REPL_IPV6_SRC,
                               ATTR_REPL_IPV6_DST};
  const bool ipv6 = nfct_get_attr_u8(connection, ATTR_L3PROTO) == AF_INET6;
  for (const auto attribute : ipv6 ? kOfIpv6 : kOfIpv4) {
    const void* address = nfct_get_attr(connection, attribute);
    if (!address || !search->addresses.contains(IpAddress::FromBytes(address, ipv6))) continue;
    if (nfct_query(search->remover, NFCT_Q_DESTROY, connection) == 0) ++search->removed;
    break;
  }
  return NFCT_CB_CONTINUE;
}

}  // namespace

Result<int> ForgetConnections(const std::vector<std::string>& addresses, Connections which) {
  Search search;
  search.which = which;
  for (const std::string& address : addresses) {
    const auto parsed = IpAddress::Parse(address);
    if (!parsed) return Status(Code::kInvalidArgument, address + " is not an IP address");
    search.addresses.insert(*parsed);
  }
  // To list them, the kernel looks through those of all namespaces.
  if (ReadSetting("net/netfilter/nf_conntrack_count") == "0") return 0;
  // One lists while the other removes.
  const ConntrackHandle reader(nfct_open(CONNTRACK, 0));
  const ConntrackHandle remover(nfct_open(CONNTRACK, 0));
  if (!reader || !remover) return Refusal(errno, "read the kernel's connections");
  search.remover = remover.get();
  nfct_callback_register(reader.get(), NFCT_T_ALL, &OnConnection, &search);
  std::uint32_t family = AF_UNSPEC;
  if (nfct_query(reader.get(), NFCT_Q_DUMP, &family) != 0) {
    return Refusal(errno, "read the kernel's connections");
  }
  return search.removed;
}

}  // namespace swarm::links
