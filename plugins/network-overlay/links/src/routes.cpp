// Addresses and routes.
#include <arpa/inet.h>
#include <linux/fib_rules.h>
#include <linux/if_addr.h>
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

// This priority comes before the main table's, and also identifies our rules.
constexpr std::uint32_t kMarkPriority = 1000;

NetlinkMessage AddressMessage(int type, int flags, int link, const base::IpPrefix& address) {
  ifaddrmsg header{};
  header.ifa_family = static_cast<std::uint8_t>(address.address.family());
  // Duplicate address detection would make the address unusable for a second.
  if (address.address.ipv6()) header.ifa_flags = IFA_F_NODAD;
  header.ifa_prefixlen = static_cast<std::uint8_t>(address.bits);
  header.ifa_index = static_cast<std::uint32_t>(link);
  NetlinkMessage message(type, flags, header);
  message.PutAddress(IFA_LOCAL, address.address);
  message.PutAddress(IFA_ADDRESS, address.address);
  return message;
}

int WriteRoute(NetlinkSocket& socket, const Route& route, int flags) {
  rtmsg header{};
  header.rtm_family = static_cast<std::uint8_t>(route.to.address.family());
  header.rtm_dst_len = static_cast<std::uint8_t>(route.to.bits);
  header.rtm_table = route.table == 0 ? RT_TABLE_MAIN : RT_TABLE_UNSPEC;
  header.rtm_protocol = RTPROT_STATIC;
  header.rtm_scope = route.via.unspecified() ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
  header.rtm_type = RTN_UNICAST;
  NetlinkMessage message(RTM_NEWROUTE, NLM_F_CREATE | flags, header);
  if (route.to.bits > 0) message.PutAddress(RTA_DST, route.to.address);
  if (!route.via.unspecified()) message.PutAddress(RTA_GATEWAY, route.via);
  if (route.link != 0) message.Put(RTA_OIF, static_cast<std::uint32_t>(route.link));
  if (route.table != 0) message.Put(RTA_TABLE, route.table);
  return socket.Ask(message);
}

NetlinkMessage RuleMessage(int type, int flags, const MarkRule& rule,
                           std::uint32_t priority = kMarkPriority) {
  fib_rule_hdr header{};
  header.family = rule.ipv6 ? AF_INET6 : AF_INET;
  header.action = FR_ACT_TO_TBL;
  NetlinkMessage message(type, flags, header);
  message.Put(FRA_PRIORITY, priority);
  if (rule.mark != 0) message.Put(FRA_FWMARK, rule.mark);
  message.Put(FRA_TABLE, rule.table);
  return message;
}

std::string Describe(const Route& route) {
  return "add a route to " + route.to.ToString() +
         (route.via.unspecified() ? "" : " through " + route.via.ToString());
}

}  // namespace

Result<std::vector<base::IpPrefix>> Links::AllAddresses(int link) const {
  return Dump<base::IpPrefix>(
      *socket_, "list addresses",
      [] { return NetlinkMessage(RTM_GETADDR, NLM_F_DUMP, ifaddrmsg{}); },
      [link](nlmsghdr* answer, std::vector<base::IpPrefix>& out) {
        std::array<nlattr*, IFA_MAX + 1> fields{};
        if (nlmsg_parse(answer, sizeof(ifaddrmsg), fields.data(), IFA_MAX, nullptr) < 0) return;
        const auto* header = static_cast<const ifaddrmsg*>(nlmsg_data(answer));
        if (link != 0 && header->ifa_index != static_cast<std::uint32_t>(link)) return;
        const base::IpAddress address =
            AddressIn(fields[fields[IFA_LOCAL] ? IFA_LOCAL : IFA_ADDRESS]);
        if (!address.unspecified()) out.emplace_back(address, header->ifa_prefixlen);
      });
}

Result<std::vector<Prefix>> Links::Addresses(int link) const {
  SWARM_ASSIGN_OR_RETURN(const std::vector<base::IpPrefix> all, AllAddresses(link));
  std::vector<Prefix> out;
  for (const base::IpPrefix& one : all) {
    if (!one.address.ipv6()) out.push_back({one.address.number(), one.bits});
  }
  return out;
}

Status Links::AddAddress(int link, const base::IpPrefix& address) {
  NetlinkMessage message = AddressMessage(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, link, address);
  const int error = socket_->Ask(message);
  return error == 0 || error == EEXIST
             ? Status::Ok()
             : KernelError(error, "add the address " + address.ToString());
}

Status Links::RemoveAddress(int link, const base::IpPrefix& address) {
  NetlinkMessage message = AddressMessage(RTM_DELADDR, 0, link, address);
  const int error = socket_->Ask(message);
  return error == 0 || error == EADDRNOTAVAIL
             ? Status::Ok()
             : KernelError(error, "remove the address " + address.ToString());
}

Result<std::vector<Route>> Links::Routes() const {
  return Dump<Route>(
      *socket_, "list routes", [] { return NetlinkMessage(RTM_GETROUTE, NLM_F_DUMP, rtmsg{}); },
      [](nlmsghdr* answer, std::vector<Route>& out) {
        std::array<nlattr*, RTA_MAX + 1> fields{};
        if (nlmsg_parse(answer, sizeof(rtmsg), fields.data(), RTA_MAX, nullptr) < 0) return;
        const auto* header = static_cast<const rtmsg*>(nlmsg_data(answer));
        const bool ipv6 = header->rtm_family == AF_INET6;
        if (!ipv6 && header->rtm_family != AF_INET) return;
        if (header->rtm_type != RTN_UNICAST && header->rtm_type != RTN_LOCAL) return;
        if ((header->rtm_flags & RTNH_F_LINKDOWN) != 0) return;
        const auto number = [&](int field) {
          return fields[field] ? nla_get_u32(fields[field]) : 0;
        };
        const base::IpAddress to =
            fields[RTA_DST] ? AddressIn(fields[RTA_DST]) : base::IpAddress::Unspecified(ipv6);
        out.push_back({{to, header->rtm_dst_len},
                       AddressIn(fields[RTA_GATEWAY]),
                       static_cast<int>(number(RTA_OIF)),
                       number(RTA_TABLE) == RT_TABLE_MAIN ? 0 : number(RTA_TABLE)});
      });
}

Status Links::RemoveBroadcastRoute(int link, const Prefix& subnet) {
  rtmsg header{};
  header.rtm_family = AF_INET;
  header.rtm_dst_len = 32;
  header.rtm_table = RT_TABLE_LOCAL;
  header.rtm_scope = RT_SCOPE_NOWHERE;  // matches any
  header.rtm_type = RTN_BROADCAST;
  NetlinkMessage message(RTM_DELROUTE, 0, header);
  message.PutAddress(RTA_DST, subnet.address | ~subnet.mask());
  message.Put(RTA_OIF, static_cast<std::uint32_t>(link));
  const int error = socket_->Ask(message);
  return error == 0 || error == ESRCH
             ? Status::Ok()
             : KernelError(error, "remove the broadcast route of " + subnet.ToString());
}

Status Links::SetRoute(const Route& route) {
  const int error = WriteRoute(*socket_, route, NLM_F_REPLACE);
  return error == 0 ? Status::Ok() : KernelError(error, Describe(route));
}

Status Links::AddRoute(const Route& route) {
  const int error = WriteRoute(*socket_, route, NLM_F_EXCL);
  return error == 0 ? Status::Ok() : KernelError(error, Describe(route));
}

Result<std::vector<MarkRule>> Links::MarkRules() const {
  return Dump<MarkRule>(
      *socket_, "list routing rules",
      [] { return NetlinkMessage(RTM_GETRULE, NLM_F_DUMP, fib_rule_hdr{}); },
      [](nlmsghdr* answer, std::vector<MarkRule>& out) {
        std::array<nlattr*, FRA_MAX + 1> fields{};
        if (nlmsg_parse(answer, sizeof(fib_rule_hdr), fields.data(), FRA_MAX, nullptr) < 0 ||
            !fields[FRA_PRIORITY] || nla_get_u32(fields[FRA_PRIORITY]) != kMarkPriority ||
            !fields[FRA_FWMARK] || !fields[FRA_TABLE]) {
          return;
        }
        const bool ipv6 = static_cast<const fib_rule_hdr*>(nlmsg_data(answer))->family == AF_INET6;
        out.push_back({nla_get_u32(fields[FRA_FWMARK]), nla_get_u32(fields[FRA_TABLE]), ipv6});
      });
}

Status Links::AddMarkRule(const MarkRule& rule) {
  NetlinkMessage message = RuleMessage(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, rule);
  const int error = socket_->Ask(message);
  return error == 0 || error == EEXIST
             ? Status::Ok()
             : KernelError(error, "add a rule for packets with mark " + std::to_string(rule.mark));
}

Status Links::RemoveMarkRule(const MarkRule& rule) {
  NetlinkMessage message = RuleMessage(RTM_DELRULE, 0, rule);
  const int error = socket_->Ask(message);
  return error == 0 || error == ENOENT
             ? Status::Ok()
             : KernelError(error,
                           "remove the rule for packets with mark " + std::to_string(rule.mark));
}

Status Links::AddMarkRuleBeforeLocal(const MarkRule& rule) {
  // The local table's rule starts at priority 0, which nothing can precede. So move it behind the
  // mark rules. Also delete it at priority 2, where an earlier release put it.
  const MarkRule local{0, RT_TABLE_LOCAL};
  NetlinkMessage arriving = RuleMessage(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, rule, 1);
  // ICMP errors that this namespace sends about marked packets inherit the mark, but must use the
  // main table.
  NetlinkMessage own =
      RuleMessage(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, {rule.mark, RT_TABLE_MAIN}, 0);
  own.PutText(FRA_IIFNAME, "lo");
  NetlinkMessage later =
      RuleMessage(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, local, kMarkPriority + 1);
  NetlinkMessage first = RuleMessage(RTM_DELRULE, 0, local, 0);
  NetlinkMessage second = RuleMessage(RTM_DELRULE, 0, local, 2);
  for (NetlinkMessage* message : {&own, &arriving, &later, &first, &second}) {
    const int error = socket_->Ask(*message);
    if (error != 0 && error != (message == &first || message == &second ? ENOENT : EEXIST)) {
      return KernelError(error, "add a rule for packets with mark " + std::to_string(rule.mark));
    }
  }
  return Status::Ok();
}

}  // namespace swarm::links
