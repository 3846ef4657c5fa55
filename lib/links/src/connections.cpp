#include "links/connections.h"

#include <arpa/inet.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack.h>

#include <cerrno>
#include <memory>
#include <set>

#include "errors.h"
#include "links/network_namespace.h"
#include "links/prefix.h"

namespace swarm::links {
namespace {

struct CloseHandle {
  void operator()(nfct_handle* handle) const { nfct_close(handle); }
};
using ConntrackHandle = std::unique_ptr<nfct_handle, CloseHandle>;

struct Search {
  std::set<std::uint32_t> addresses;  // as in packets
  nfct_handle* remover = nullptr;
  int removed = 0;
};

int OnConnection(nf_conntrack_msg_type /*type*/, nf_conntrack* connection, void* data) {
  auto* search = static_cast<Search*>(data);
  for (const auto attribute :
       {ATTR_ORIG_IPV4_SRC, ATTR_ORIG_IPV4_DST, ATTR_REPL_IPV4_SRC, ATTR_REPL_IPV4_DST}) {
    if (!search->addresses.contains(nfct_get_attr_u32(connection, attribute))) continue;
    if (nfct_query(search->remover, NFCT_Q_DESTROY, connection) == 0) ++search->removed;
    break;
  }
  return NFCT_CB_CONTINUE;
}

}  // namespace

Result<int> ForgetConnections(const std::vector<std::string>& addresses) {
  Search search;
  for (const std::string& address : addresses) {
    const auto parsed = ParsePrefix(address);
    if (!parsed) return Status(Code::kInvalidArgument, address + " is not an IPv4 address");
    search.addresses.insert(htonl(parsed->address));
  }
  // To list them, the kernel looks through those of all namespaces.
  if (ReadSetting("net/netfilter/nf_conntrack_count") == "0") return 0;
  // One lists while the other removes.
  const ConntrackHandle reader(nfct_open(CONNTRACK, 0));
  const ConntrackHandle remover(nfct_open(CONNTRACK, 0));
  if (!reader || !remover) return Refusal(errno, "read the kernel's connections");
  search.remover = remover.get();
  nfct_callback_register(reader.get(), NFCT_T_ALL, &OnConnection, &search);
  std::uint32_t family = AF_INET;
  if (nfct_query(reader.get(), NFCT_Q_DUMP, &family) != 0) {
    return Refusal(errno, "read the kernel's connections");
  }
  return search.removed;
}

}  // namespace swarm::links
