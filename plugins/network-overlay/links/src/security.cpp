#include "links/security.h"

#include <arpa/inet.h>
#include <linux/xfrm.h>
#include <netinet/udp.h>
#include <netlink/attr.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "netlink.h"

namespace swarm::links {
namespace {

// The algorithm that Docker Engines use.
constexpr const char* kAlgorithm = "rfc4106(gcm(aes))";
constexpr std::uint32_t kIcvBits = 64;

xfrm_address_t Address(const base::IpAddress& address) {
  xfrm_address_t out{};
  std::memcpy(&out, address.data(), address.size());
  return out;
}

base::IpAddress Address(const xfrm_address_t& address, int family) {
  return base::IpAddress::FromBytes(&address, family == AF_INET6);
}

xfrm_id Id(const base::IpAddress& to, std::uint32_t index) {
  xfrm_id id{};
  id.daddr = Address(to);
  id.spi = htonl(index);
  id.proto = IPPROTO_ESP;
  return id;
}

xfrm_lifetime_cfg UnlimitedLifetime() {
  xfrm_lifetime_cfg limits{};
  limits.soft_byte_limit = limits.hard_byte_limit = XFRM_INF;
  limits.soft_packet_limit = limits.hard_packet_limit = XFRM_INF;
  return limits;
}

xfrm_selector PacketsOf(const SecurityPolicy& policy) {
  xfrm_selector packets{};
  packets.daddr = Address(policy.to);
  packets.saddr = Address(policy.from);
  packets.dport = htons(policy.port);
  packets.dport_mask = 0xffff;
  packets.family = policy.to.family();
  packets.prefixlen_d = packets.prefixlen_s = policy.to.unspecified() ? 0 : policy.to.bits();
  packets.proto = IPPROTO_UDP;
  return packets;
}

std::uint8_t DirectionOf(const SecurityPolicy& policy) {
  return policy.kind == SecurityPolicy::Kind::kRequireOnInput ? XFRM_POLICY_IN : XFRM_POLICY_OUT;
}

SecurityPolicy::Kind KindOf(const xfrm_userpolicy_info& info) {
  if (info.dir == XFRM_POLICY_IN) return SecurityPolicy::Kind::kRequireOnInput;
  return info.action == XFRM_POLICY_BLOCK ? SecurityPolicy::Kind::kBlockOthers
                                          : SecurityPolicy::Kind::kEncrypt;
}

void PutMark(NetlinkMessage& message, std::uint32_t mark) {
  if (mark == 0) return;
  const xfrm_mark whole{mark, 0xffffffff};
  message.Put(XFRMA_MARK, &whole, sizeof whole);
}

}  // namespace

Security::Security(std::unique_ptr<NetlinkSocket> socket, std::uint32_t group)
    : socket_(std::move(socket)), group_(group) {}
Security::~Security() = default;

std::unique_ptr<Security> Security::Open(std::uint32_t group) {
  auto socket = NetlinkSocket::Open(NETLINK_XFRM);
  if (!socket) return nullptr;
  return std::unique_ptr<Security>(new Security(std::move(socket), group));
}

int Security::Add(const SecurityState& state) {
  xfrm_usersa_info info{};
  info.sel.family = state.to.family();
  info.id = Id(state.to, state.index);
  info.saddr = Address(state.from);
  info.lft = UnlimitedLifetime();
  info.reqid = group_;
  info.family = state.to.family();
  info.mode = XFRM_MODE_TRANSPORT;
  NetlinkMessage message(XFRM_MSG_NEWSA, NLM_F_CREATE | NLM_F_EXCL, info);
  xfrm_algo_aead algorithm{};
  std::strncpy(algorithm.alg_name, kAlgorithm, sizeof algorithm.alg_name - 1);
  algorithm.alg_key_len = static_cast<std::uint32_t>(state.key.size() * 8);
  algorithm.alg_icv_len = kIcvBits;
  std::string value(reinterpret_cast<const char*>(&algorithm), sizeof algorithm);
  value += state.key;
  message.Put(XFRMA_ALG_AEAD, value.data(), value.size());
  if (state.udp_port != 0) {
    xfrm_encap_tmpl udp{};
    udp.encap_type = UDP_ENCAP_ESPINUDP;
    udp.encap_sport = udp.encap_dport = htons(state.udp_port);
    message.Put(XFRMA_ENCAP, &udp, sizeof udp);
  }
  return socket_->Ask(message);
}

int Security::Remove(const SecurityState& state) {
  xfrm_usersa_id id{};
  id.daddr = Address(state.to);
  id.spi = htonl(state.index);
  id.family = state.to.family();
  id.proto = IPPROTO_ESP;
  NetlinkMessage message(XFRM_MSG_DELSA, 0, id);
  return socket_->Ask(message);
}

int Security::List(std::vector<SecurityState>& out) const {
  NetlinkMessage message(XFRM_MSG_GETSA, NLM_F_DUMP, xfrm_usersa_id{});
  return socket_->Ask(message, [&](nlmsghdr* answer) {
    const auto* info = static_cast<const xfrm_usersa_info*>(nlmsg_data(answer));
    if (info->reqid != group_) return;
    out.push_back({Address(info->saddr, info->family), Address(info->id.daddr, info->family),
                   ntohl(info->id.spi)});
  });
}

int Security::Set(const SecurityPolicy& policy) {
  xfrm_userpolicy_info info{};
  info.sel = PacketsOf(policy);
  info.lft = UnlimitedLifetime();
  info.dir = DirectionOf(policy);
  const bool blocks = policy.kind == SecurityPolicy::Kind::kBlockOthers;
  info.action = blocks ? XFRM_POLICY_BLOCK : XFRM_POLICY_ALLOW;
  // The lowest number wins.
  info.priority = blocks ? 1 : 0;
  // XFRM_MSG_UPDPOLICY replaces an existing policy, unlike XFRM_MSG_NEWPOLICY.
  NetlinkMessage message(XFRM_MSG_UPDPOLICY, 0, info);
  xfrm_user_tmpl how{};
  how.id = Id(policy.to, policy.index);
  how.family = policy.to.family();
  how.saddr = Address(policy.from);
  how.reqid = group_;
  how.mode = XFRM_MODE_TRANSPORT;
  how.aalgos = how.ealgos = how.calgos = ~0U;
  message.Put(XFRMA_TMPL, &how, sizeof how);
  PutMark(message, policy.mark);
  return socket_->Ask(message);
}

int Security::Remove(const SecurityPolicy& policy) {
  xfrm_userpolicy_id id{};
  id.sel = PacketsOf(policy);
  id.dir = DirectionOf(policy);
  NetlinkMessage message(XFRM_MSG_DELPOLICY, 0, id);
  PutMark(message, policy.mark);
  return socket_->Ask(message);
}

int Security::List(std::vector<SecurityPolicy>& out) const {
  NetlinkMessage message(XFRM_MSG_GETPOLICY, NLM_F_DUMP, xfrm_userpolicy_id{});
  return socket_->Ask(message, [&](nlmsghdr* answer) {
    std::array<nlattr*, XFRMA_MAX + 1> fields{};
    if (nlmsg_parse(answer, sizeof(xfrm_userpolicy_info), fields.data(), XFRMA_MAX, nullptr) < 0 ||
        !fields[XFRMA_TMPL]) {
      return;
    }
    const auto* info = static_cast<const xfrm_userpolicy_info*>(nlmsg_data(answer));
    const auto* how = static_cast<const xfrm_user_tmpl*>(nla_data(fields[XFRMA_TMPL]));
    const std::uint32_t mark =
        fields[XFRMA_MARK] ? static_cast<const xfrm_mark*>(nla_data(fields[XFRMA_MARK]))->v : 0;
    if (how->reqid != group_) return;
    out.push_back({Address(info->sel.saddr, info->sel.family),
                   Address(info->sel.daddr, info->sel.family), ntohs(info->sel.dport), mark,
                   ntohl(how->id.spi), KindOf(*info)});
  });
}

void Security::RemoveAll() {
  std::vector<SecurityState> states;
  std::vector<SecurityPolicy> policies;
  List(policies);
  List(states);
  for (const SecurityPolicy& policy : policies) Remove(policy);
  for (const SecurityState& state : states) Remove(state);
}

}  // namespace swarm::links
