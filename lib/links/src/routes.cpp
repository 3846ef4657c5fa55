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

// Before the main table's, and a number by which ours are known.
constexpr std::uint32_t kMarkPriority = 1000;

NetlinkMessage AddressMessage(int type, int flags, int link, const Prefix& address) {
  ifaddrmsg header{};
  header.ifa_family = AF_INET;
  header.ifa_prefixlen = static_cast<std::uint8_t>(address.bits);
  header.ifa_index = static_cast<std::uint32_t>(link);
  NetlinkMessage message(type, flags, header);
  message.Put(IFA_LOCAL, htonl(address.address));
  message.Put(IFA_ADDRESS, htonl(address.address));
  return message;
}

int Write(NetlinkSocket& socket, const Route& route, int flags) {
  rtmsg header{};
  header.rtm_family = AF_INET;
  header.rtm_dst_len = static_cast<std::uint8_t>(route.to.bits);
  header.rtm_table = route.table == 0 ? RT_TABLE_MAIN : RT_TABLE_UNSPEC;
  header.rtm_protocol = RTPROT_STATIC;
  header.rtm_scope = route.via == 0 ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
  header.rtm_type = RTN_UNICAST;
  NetlinkMessage message(RTM_NEWROUTE, NLM_F_CREATE | flags, header);
  if (route.to.bits > 0) message.Put(RTA_DST, htonl(route.to.address));
  if (route.via != 0) message.Put(RTA_GATEWAY, htonl(route.via));
  if (route.link != 0) message.Put(RTA_OIF, static_cast<std::uint32_t>(route.link));
  if (route.table != 0) message.Put(RTA_TABLE, route.table);
  return socket.Ask(message);
}

NetlinkMessage RuleMessage(int type, int flags, const MarkRule& rule) {
  fib_rule_hdr header{};
  header.family = AF_INET;
  header.action = FR_ACT_TO_TBL;
  NetlinkMessage message(type, flags, header);
  message.Put(FRA_PRIORITY, kMarkPriority);
  message.Put(FRA_FWMARK, rule.mark);
  message.Put(FRA_TABLE, rule.table);
  return message;
}

std::string Describe(const Route& route) {
  return "add a route to " + route.to.ToString() +
         (route.via == 0 ? "" : " through " + AddressText(route.via));
}

}  // namespace

Result<std::vector<Prefix>> Links::Addresses(int link) const {
  return Dump<Prefix>(
      *socket_, "list addresses",
      [] {
        ifaddrmsg header{};
        header.ifa_family = AF_INET;
        return NetlinkMessage(RTM_GETADDR, NLM_F_DUMP, header);
      },
      [link](nlmsghdr* answer, std::vector<Prefix>& out) {
        std::array<nlattr*, IFA_MAX + 1> fields{};
        if (nlmsg_parse(answer, sizeof(ifaddrmsg), fields.data(), IFA_MAX, nullptr) < 0) return;
        const auto* header = static_cast<const ifaddrmsg*>(nlmsg_data(answer));
        if (!fields[IFA_LOCAL] || header->ifa_family != AF_INET ||
            (link != 0 && header->ifa_index != static_cast<std::uint32_t>(link))) {
          return;
        }
        out.push_back({ntohl(nla_get_u32(fields[IFA_LOCAL])), header->ifa_prefixlen});
      });
}

Status Links::AddAddress(int link, const Prefix& address) {
  NetlinkMessage message = AddressMessage(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, link, address);
  const int error = socket_->Ask(message);
  return error == 0 || error == EEXIST ? Status::Ok()
                                       : Refusal(error, "add the address " + address.ToString());
}

Status Links::RemoveAddress(int link, const Prefix& address) {
  NetlinkMessage message = AddressMessage(RTM_DELADDR, 0, link, address);
  const int error = socket_->Ask(message);
  return error == 0 || error == EADDRNOTAVAIL
             ? Status::Ok()
             : Refusal(error, "remove the address " + address.ToString());
}

Status Links::SetRoute(const Route& route) {
  const int error = Write(*socket_, route, NLM_F_REPLACE);
  return error == 0 ? Status::Ok() : Refusal(error, Describe(route));
}

Status Links::AddRoute(const Route& route) {
  const int error = Write(*socket_, route, NLM_F_EXCL);
  return error == 0 ? Status::Ok() : Refusal(error, Describe(route));
}

Result<std::vector<MarkRule>> Links::MarkRules() const {
  return Dump<MarkRule>(
      *socket_, "list routing rules",
      [] {
        fib_rule_hdr header{};
        header.family = AF_INET;
        return NetlinkMessage(RTM_GETRULE, NLM_F_DUMP, header);
      },
      [](nlmsghdr* answer, std::vector<MarkRule>& out) {
        std::array<nlattr*, FRA_MAX + 1> fields{};
        if (nlmsg_parse(answer, sizeof(fib_rule_hdr), fields.data(), FRA_MAX, nullptr) < 0 ||
            !fields[FRA_PRIORITY] || nla_get_u32(fields[FRA_PRIORITY]) != kMarkPriority ||
            !fields[FRA_FWMARK] || !fields[FRA_TABLE]) {
          return;
        }
        out.push_back({nla_get_u32(fields[FRA_FWMARK]), nla_get_u32(fields[FRA_TABLE])});
      });
}

Status Links::AddMarkRule(const MarkRule& rule) {
  NetlinkMessage message = RuleMessage(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, rule);
  const int error = socket_->Ask(message);
  return error == 0 || error == EEXIST
             ? Status::Ok()
             : Refusal(error, "add a rule for packets with mark " + std::to_string(rule.mark));
}

Status Links::RemoveMarkRule(const MarkRule& rule) {
  NetlinkMessage message = RuleMessage(RTM_DELRULE, 0, rule);
  const int error = socket_->Ask(message);
  return error == 0 || error == ENOENT
             ? Status::Ok()
             : Refusal(error, "remove the rule for packets with mark " + std::to_string(rule.mark));
}

}  // namespace swarm::links
