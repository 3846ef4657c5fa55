// The routing rules that programs have added to a namespace.
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>

#include <algorithm>
#include <cerrno>

#include "dump.h"
#include "errors.h"
#include "links/links.h"
#include "netlink.h"

namespace swarm::links {
namespace {

// Returns 0 if the attribute is absent. The headers of routes and rules have the same size.
std::uint32_t NumberAttribute(nlmsghdr* answer, int attribute) {
  const nlattr* found = nlmsg_find_attr(answer, sizeof(rtmsg), attribute);
  return found != nullptr ? nla_get_u32(found) : 0;
}

// Every namespace begins with these three rules.
bool IsInitialRule(std::uint32_t priority, std::uint32_t table) {
  return (priority == 0 && table == RT_TABLE_LOCAL) ||
         (priority == 32766 && table == RT_TABLE_MAIN) ||
         (priority == 32767 && table == RT_TABLE_DEFAULT);
}

}  // namespace

Status Links::RemoveAddedRules() {
  SWARM_ASSIGN_OR_RETURN(
      const std::vector<std::uint32_t> blocking,
      Dump<std::uint32_t>(
          *socket_, "list routes", [] { return NetlinkMessage(RTM_GETROUTE, NLM_F_DUMP, rtmsg{}); },
          [](nlmsghdr* answer, std::vector<std::uint32_t>& tables) {
            const int type = static_cast<const rtmsg*>(nlmsg_data(answer))->rtm_type;
            if (type == RTN_BLACKHOLE || type == RTN_UNREACHABLE || type == RTN_PROHIBIT)
              tables.push_back(NumberAttribute(answer, RTA_TABLE));
          }));
  SWARM_ASSIGN_OR_RETURN(
      std::vector<NetlinkMessage> removals,
      Dump<NetlinkMessage>(
          *socket_, "list rules",
          [] { return NetlinkMessage(RTM_GETRULE, NLM_F_DUMP, fib_rule_hdr{}); },
          [&blocking](nlmsghdr* answer, std::vector<NetlinkMessage>& out) {
            const auto& header = *static_cast<const fib_rule_hdr*>(nlmsg_data(answer));
            const std::uint32_t table = NumberAttribute(answer, FRA_TABLE);
            if ((header.family != AF_INET && header.family != AF_INET6) ||
                header.action != FR_ACT_TO_TBL || std::ranges::contains(blocking, table) ||
                IsInitialRule(NumberAttribute(answer, FRA_PRIORITY), table))
              return;
            NetlinkMessage& removal = out.emplace_back(RTM_DELRULE, 0, header);
            int left = nlmsg_attrlen(answer, sizeof header);
            for (nlattr* one = nlmsg_attrdata(answer, sizeof header); nla_ok(one, left) != 0;
                 one = nla_next(one, &left)) {
              removal.Put(nla_type(one), nla_data(one), static_cast<std::size_t>(nla_len(one)));
            }
          }));
  for (NetlinkMessage& removal : removals) {
    if (const int error = socket_->Ask(removal); error != 0 && error != ENOENT)
      return KernelError(error, "remove a routing rule");
  }
  return Status::Ok();
}

}  // namespace swarm::links
