// Neighbours, and the entries by which tunnels and bridges forward.
#include <arpa/inet.h>
#include <linux/if_link.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>

#include <array>
#include <cerrno>

#include "dump.h"
#include "errors.h"
#include "links/links.h"
#include "netlink.h"

namespace swarm::links {
namespace {

ndmsg EntryHeader(int family, int link, int flags = 0) {
  ndmsg header{};
  header.ndm_family = static_cast<std::uint8_t>(family);
  header.ndm_ifindex = link;
  header.ndm_state = NUD_PERMANENT;
  header.ndm_flags = static_cast<std::uint8_t>(flags);
  return header;
}

struct Entry {
  const ndmsg* header = nullptr;
  base::IpAddress destination;
  std::string mac;
};

Entry ReadEntry(nlmsghdr* answer) {
  std::array<nlattr*, NDA_MAX + 1> fields{};
  if (nlmsg_parse(answer, sizeof(ndmsg), fields.data(), NDA_MAX, nullptr) < 0) return {};
  return {static_cast<const ndmsg*>(nlmsg_data(answer)), AddressIn(fields[NDA_DST]),
          MacText(fields[NDA_LLADDR])};
}

}  // namespace

Result<std::vector<Neighbour>> Links::Neighbours(int link) const {
  return Dump<Neighbour>(
      *socket_, "list neighbours",
      [link] {
        NetlinkMessage message(RTM_GETNEIGH, NLM_F_DUMP, EntryHeader(AF_UNSPEC, 0));
        message.Put(NDA_IFINDEX, static_cast<std::uint32_t>(link));
        return message;
      },
      [link](nlmsghdr* answer, std::vector<Neighbour>& out) {
        const Entry entry = ReadEntry(answer);
        if (!entry.header || entry.header->ndm_ifindex != link || entry.destination.unspecified() ||
            (entry.header->ndm_state & NUD_PERMANENT) == 0) {
          return;
        }
        out.push_back({entry.destination, entry.mac});
      });
}

Result<Neighbour> Links::FindNeighbour(int link, const base::IpAddress& address) const {
  ndmsg header{};
  header.ndm_family = static_cast<std::uint8_t>(address.family());
  header.ndm_ifindex = link;
  NetlinkMessage message(RTM_GETNEIGH, 0, header);
  message.PutAddress(NDA_DST, address);
  Neighbour found{address, {}};
  const int error =
      socket_->Ask(message, [&](nlmsghdr* answer) { found.mac = ReadEntry(answer).mac; });
  if (error == 0) return found;
  return KernelError(error, "find the neighbour " + address.ToString());
}

Status Links::SetNeighbour(int link, const Neighbour& neighbour) {
  NetlinkMessage message(RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE,
                         EntryHeader(neighbour.address.family(), link));
  message.PutAddress(NDA_DST, neighbour.address);
  if (!message.PutMac(NDA_LLADDR, neighbour.mac)) {
    return {Code::kInvalidArgument, neighbour.mac + " is not a MAC address"};
  }
  const int error = socket_->Ask(message);
  return error == 0 ? Status::Ok()
                    : KernelError(error, "add the neighbour " + neighbour.address.ToString());
}

Status Links::RemoveNeighbour(int link, const base::IpAddress& address) {
  NetlinkMessage message(RTM_DELNEIGH, 0, EntryHeader(address.family(), link));
  message.PutAddress(NDA_DST, address);
  const int error = socket_->Ask(message);
  return error == 0 || error == ENOENT
             ? Status::Ok()
             : KernelError(error, "remove the neighbour " + address.ToString());
}

Result<std::vector<Forwarding>> Links::Forwardings(int tunnel) const {
  return Dump<Forwarding>(
      *socket_, "list forwarding entries",
      [tunnel] {
        // For this dump, the kernel expects the header of a link message, not of a neighbour
        // message.
        ifinfomsg header{};
        header.ifi_family = AF_BRIDGE;
        header.ifi_index = tunnel;
        return NetlinkMessage(RTM_GETNEIGH, NLM_F_DUMP, header);
      },
      [tunnel](nlmsghdr* answer, std::vector<Forwarding>& out) {
        const Entry entry = ReadEntry(answer);
        if (!entry.header || entry.header->ndm_ifindex != tunnel ||
            entry.destination.unspecified() || (entry.header->ndm_flags & NTF_SELF) == 0) {
          return;
        }
        out.push_back({entry.mac, entry.destination});
      });
}

Status Links::SetForwarding(int tunnel, const Forwarding& forwarding) {
  NetlinkMessage message(RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE,
                         EntryHeader(AF_BRIDGE, tunnel, NTF_SELF));
  message.PutAddress(NDA_DST, forwarding.node);
  if (!message.PutMac(NDA_LLADDR, forwarding.mac)) {
    return {Code::kInvalidArgument, forwarding.mac + " is not a MAC address"};
  }
  const int error = socket_->Ask(message);
  return error == 0 ? Status::Ok() : KernelError(error, "forward to " + forwarding.mac);
}

Result<Forwarding> Links::FindForwarding(int tunnel, const std::string& mac) const {
  ndmsg header = EntryHeader(AF_BRIDGE, tunnel, NTF_SELF);
  header.ndm_state = 0;
  NetlinkMessage message(RTM_GETNEIGH, 0, header);
  if (!message.PutMac(NDA_LLADDR, mac))
    return Status(Code::kInvalidArgument, mac + " is not a MAC address");
  Forwarding found{mac, {}};
  const int error =
      socket_->Ask(message, [&](nlmsghdr* answer) { found.node = ReadEntry(answer).destination; });
  if (error == 0) return found;
  return KernelError(error, "find out where " + mac + " is");
}

Status Links::RemoveForwarding(int tunnel, const Forwarding& forwarding) {
  NetlinkMessage message(RTM_DELNEIGH, 0, EntryHeader(AF_BRIDGE, tunnel, NTF_SELF));
  // With the destination, the kernel removes the entry only if it leads there.
  message.PutAddress(NDA_DST, forwarding.node);
  if (!message.PutMac(NDA_LLADDR, forwarding.mac)) {
    return {Code::kInvalidArgument, forwarding.mac + " is not a MAC address"};
  }
  const int error = socket_->Ask(message);
  return error == 0 || error == ENOENT ? Status::Ok()
                                       : KernelError(error, "stop forwarding to " + forwarding.mac);
}

Status Links::ForgetLearnt(int port, const std::string& mac) {
  NetlinkMessage message(RTM_DELNEIGH, 0, EntryHeader(AF_BRIDGE, port, NTF_MASTER));
  if (!message.PutMac(NDA_LLADDR, mac)) {
    return {Code::kInvalidArgument, mac + " is not a MAC address"};
  }
  const int error = socket_->Ask(message);
  return error == 0 || error == ENOENT ? Status::Ok() : KernelError(error, "forget " + mac);
}

}  // namespace swarm::links
