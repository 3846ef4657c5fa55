#include "links/links.h"

#include <arpa/inet.h>
#include <linux/if.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <netlink/attr.h>

#include <array>
#include <cerrno>

#include "dump.h"
#include "errors.h"
#include "netlink.h"

namespace swarm::links {
namespace {

void ReadTunnel(nlattr* data, Tunnel& tunnel) {
  std::array<nlattr*, IFLA_VXLAN_MAX + 1> fields{};
  if (nla_parse_nested(fields.data(), IFLA_VXLAN_MAX, data, nullptr) < 0) return;
  if (fields[IFLA_VXLAN_ID]) tunnel.id = nla_get_u32(fields[IFLA_VXLAN_ID]);
  if (fields[IFLA_VXLAN_PORT]) tunnel.port = ntohs(nla_get_u16(fields[IFLA_VXLAN_PORT]));
  tunnel.local =
      AddressIn(fields[fields[IFLA_VXLAN_LOCAL6] ? IFLA_VXLAN_LOCAL6 : IFLA_VXLAN_LOCAL]);
}

void ReadKind(nlattr* info, Link& link) {
  std::array<nlattr*, IFLA_INFO_MAX + 1> fields{};
  if (nla_parse_nested(fields.data(), IFLA_INFO_MAX, info, nullptr) < 0) return;
  if (fields[IFLA_INFO_KIND]) link.kind = nla_get_string(fields[IFLA_INFO_KIND]);
  if (link.kind == "vxlan" && fields[IFLA_INFO_DATA]) {
    ReadTunnel(fields[IFLA_INFO_DATA], link.tunnel);
  }
}

void ReadLink(nlmsghdr* answer, std::vector<Link>& out) {
  std::array<nlattr*, IFLA_MAX + 1> fields{};
  if (nlmsg_parse(answer, sizeof(ifinfomsg), fields.data(), IFLA_MAX, nullptr) < 0) return;
  const auto* header = static_cast<const ifinfomsg*>(nlmsg_data(answer));
  Link link;
  link.index = header->ifi_index;
  link.up = (header->ifi_flags & IFF_UP) != 0;
  if (fields[IFLA_IFNAME]) link.name = nla_get_string(fields[IFLA_IFNAME]);
  if (fields[IFLA_IFALIAS]) link.alias = nla_get_string(fields[IFLA_IFALIAS]);
  if (fields[IFLA_MTU]) link.mtu = static_cast<int>(nla_get_u32(fields[IFLA_MTU]));
  if (fields[IFLA_MASTER]) link.bridge = static_cast<int>(nla_get_u32(fields[IFLA_MASTER]));
  if (fields[IFLA_LINKINFO]) ReadKind(fields[IFLA_LINKINFO], link);
  // The kernel omits the other end's index where both are equal.
  if (link.kind == "veth") link.peer = link.index;
  if (fields[IFLA_LINK]) link.peer = static_cast<int>(nla_get_u32(fields[IFLA_LINK]));
  link.mac = MacText(fields[IFLA_ADDRESS]);
  out.push_back(std::move(link));
}

ifinfomsg Header(int index = 0, bool up = false) {
  ifinfomsg header{};
  header.ifi_index = index;
  if (up) header.ifi_flags = header.ifi_change = IFF_UP;
  return header;
}

bool PutLinkAttributes(NetlinkMessage& message, const NewLink& link) {
  message.PutText(IFLA_IFNAME, link.name);
  if (link.mtu > 0) message.Put(IFLA_MTU, static_cast<std::uint32_t>(link.mtu));
  if (link.bridge > 0) message.Put(IFLA_MASTER, static_cast<std::uint32_t>(link.bridge));
  if (link.space) message.Put(IFLA_NET_NS_FD, static_cast<std::uint32_t>(link.space->fd()));
  return link.mac.empty() || message.PutMac(IFLA_ADDRESS, link.mac);
}

Status BadMac(const std::string& mac) {
  return {Code::kInvalidArgument, mac + " is not a MAC address"};
}

Status Add(NetlinkSocket& socket, const NewLink& link, const char* kind,
           absl::FunctionRef<bool(NetlinkMessage&)> details) {
  if (link.name.empty() || link.name.size() >= IFNAMSIZ) {
    return {Code::kInvalidArgument, "an interface cannot have the name \"" + link.name + "\""};
  }
  NetlinkMessage message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, Header(0, link.up));
  if (!PutLinkAttributes(message, link)) return BadMac(link.mac);
  bool complete = true;
  message.Nest(IFLA_LINKINFO, [&] {
    message.PutText(IFLA_INFO_KIND, kind);
    complete = details(message);
  });
  if (!complete) return BadMac("the other end's address");
  const int error = socket.Ask(message);
  if (error == 0) return Status::Ok();
  return KernelError(error, std::string("make the ") + kind + " interface " + link.name);
}

}  // namespace

Links::Links(std::unique_ptr<NetlinkSocket> socket) : socket_(std::move(socket)) {}
Links::Links(Links&&) noexcept = default;
Links& Links::operator=(Links&&) noexcept = default;
Links::~Links() = default;

Result<Links> Links::Of(const NetworkNamespace& space) {
  std::unique_ptr<NetlinkSocket> socket;
  SWARM_RETURN_IF_ERROR(space.Inside([&] {
    socket = NetlinkSocket::Open();
    return socket ? Status::Ok() : KernelError(errno, "ask the kernel for its interfaces");
  }));
  return Links(std::move(socket));
}

Result<std::vector<Link>> Links::List() const {
  return Dump<Link>(
      *socket_, "list interfaces", [] { return NetlinkMessage(RTM_GETLINK, NLM_F_DUMP, Header()); },
      &ReadLink);
}

Result<Link> Links::Find(const std::string& name) const {
  NetlinkMessage message(RTM_GETLINK, 0, Header());
  message.PutText(IFLA_IFNAME, name);
  std::vector<Link> found;
  const int error = socket_->Ask(message, [&](nlmsghdr* answer) { ReadLink(answer, found); });
  if (error != 0 || found.empty()) {
    return KernelError(error != 0 ? error : ENODEV, "find the interface " + name);
  }
  return std::move(found.front());
}

Status Links::AddBridge(const NewLink& link) {
  return Add(*socket_, link, "bridge", [](NetlinkMessage&) { return true; });
}

Status Links::AddPair(const NewLink& link, const NewLink& peer) {
  return Add(*socket_, link, "veth", [&](NetlinkMessage& message) {
    bool complete = false;
    message.Nest(IFLA_INFO_DATA, [&] {
      message.Nest(VETH_INFO_PEER, [&] {
        message.PutHeader(Header());
        complete = PutLinkAttributes(message, peer);
      });
    });
    return complete;
  });
}

Status Links::AddTunnel(const NewLink& link, const Tunnel& tunnel, bool checksums) {
  return Add(*socket_, link, "vxlan", [&](NetlinkMessage& message) {
    message.Nest(IFLA_INFO_DATA, [&] {
      message.Put(IFLA_VXLAN_ID, tunnel.id);
      message.Put(IFLA_VXLAN_PORT, htons(tunnel.port));
      message.PutAddress(tunnel.local.ipv6() ? IFLA_VXLAN_LOCAL6 : IFLA_VXLAN_LOCAL, tunnel.local);
      if (!checksums) message.Put(IFLA_VXLAN_UDP_CSUM, std::uint8_t{0});
      message.Put(IFLA_VXLAN_LEARNING, std::uint8_t{0});
      // The tunnel answers ARP requests itself, from its neighbour table.
      message.Put(IFLA_VXLAN_PROXY, std::uint8_t{1});
    });
    return true;
  });
}

Status Links::Change(int link, const LinkChange& change) {
  ifinfomsg header = Header(link);
  if (change.up) {
    header.ifi_change = IFF_UP;
    header.ifi_flags = *change.up ? IFF_UP : 0;
  }
  NetlinkMessage message(RTM_NEWLINK, 0, header);
  if (change.alias) message.PutText(IFLA_IFALIAS, *change.alias);
  if (change.mtu) message.Put(IFLA_MTU, static_cast<std::uint32_t>(*change.mtu));
  if (change.mac && !message.PutMac(IFLA_ADDRESS, *change.mac)) return BadMac(*change.mac);
  if (change.group) message.Put(IFLA_GROUP, *change.group);
  if (change.isolated) {
    message.Nest(IFLA_LINKINFO, [&] {
      message.PutText(IFLA_INFO_SLAVE_KIND, "bridge");
      message.Nest(IFLA_INFO_SLAVE_DATA, [&] {
        message.Put(IFLA_BRPORT_ISOLATED, static_cast<std::uint8_t>(*change.isolated));
      });
    });
  }
  const int error = socket_->Ask(message);
  return error == 0 ? Status::Ok() : KernelError(error, "change interface " + std::to_string(link));
}

Status Links::Remove(const std::string& name) {
  NetlinkMessage message(RTM_DELLINK, 0, Header());
  message.PutText(IFLA_IFNAME, name);
  const int error = socket_->Ask(message);
  return error == 0 || error == ENODEV ? Status::Ok()
                                       : KernelError(error, "remove the interface " + name);
}

Status Links::RemoveAll(const std::vector<std::string>& names) {
  // The kernel removes all interfaces of a group in one step. The number is arbitrary.
  constexpr std::uint32_t kGroup = 0x7377726d;
  bool any = false;
  for (const std::string& name : names) {
    NetlinkMessage message(RTM_SETLINK, 0, Header());
    message.PutText(IFLA_IFNAME, name);
    message.Put(IFLA_GROUP, kGroup);
    const int error = socket_->Ask(message);
    if (error != 0 && error != ENODEV) return KernelError(error, "remove the interface " + name);
    any |= error == 0;
  }
  if (!any) return Status::Ok();
  NetlinkMessage message(RTM_DELLINK, 0, Header());
  message.Put(IFLA_GROUP, kGroup);
  const int error = socket_->Ask(message);
  return error == 0 || error == ENODEV ? Status::Ok() : KernelError(error, "remove interfaces");
}

}  // namespace swarm::links
