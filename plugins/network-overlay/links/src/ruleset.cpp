#include "links/ruleset.h"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <netlink/attr.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <string_view>
#include <utility>

#include "netlink.h"

namespace swarm::links {
namespace {

NetlinkMessage NftRequest(int type, int flags, std::uint8_t family) {
  return {NFNL_SUBSYS_NFTABLES << 8 | type, flags, nfgenmsg{family, NFNETLINK_V0, 0}};
}

// Attributes may be missing, so these helpers accept null.
const nlattr* FieldOf(nlmsghdr* answer, int type) {
  return nlmsg_find_attr(answer, sizeof(nfgenmsg), type);
}
const nlattr* FieldOf(const nlattr* nest, int type) {
  return nest ? nla_find(static_cast<const nlattr*>(nla_data(nest)), nla_len(nest), type) : nullptr;
}
std::string_view BytesOf(const nlattr* field) {
  if (!field) return {};
  return {static_cast<const char*>(nla_data(field)), static_cast<std::size_t>(nla_len(field))};
}
std::string UpToNull(std::string_view bytes) {
  return std::string(bytes.substr(0, bytes.find('\0')));
}
std::string TextOf(const nlattr* field) { return UpToNull(BytesOf(field)); }
std::optional<std::uint32_t> NumberOf(const nlattr* field) {
  return field ? std::optional(ntohl(nla_get_u32(field))) : std::nullopt;
}
std::uint64_t HandleOf(const nlattr* field) { return field ? be64toh(nla_get_u64(field)) : 0; }

Verdict VerdictOf(std::uint32_t code) {
  switch (static_cast<std::int32_t>(code)) {
    case NF_ACCEPT:
      return Verdict::kAccept;
    case NF_DROP:
      return Verdict::kDrop;
    case NFT_JUMP:
      return Verdict::kJump;
    case NFT_GOTO:
      return Verdict::kGoto;
    case NFT_RETURN:
      return Verdict::kReturn;
    default:
      return Verdict::kNone;
  }
}

// The state of a rule while its expressions are parsed.
struct RuleReading {
  FilterRule rule;
  std::optional<std::uint32_t> loaded = {};  // the `meta` key that the next expression compares
  bool only_ipv4 = false;
};

void ReadExpression(const nlattr* expression, RuleReading& reading) {
  FilterRule& rule = reading.rule;
  const auto loaded = std::exchange(reading.loaded, std::nullopt);
  const std::string kind = TextOf(FieldOf(expression, NFTA_EXPR_NAME));
  const nlattr* data = FieldOf(expression, NFTA_EXPR_DATA);
  if (kind == "meta") {
    const auto key = NumberOf(FieldOf(data, NFTA_META_KEY));
    if (key == NFT_META_IIFNAME || key == NFT_META_OIFNAME || key == NFT_META_NFPROTO) {
      reading.loaded = key;
      return;
    }
  }
  const nlattr* value = kind == "immediate" ? FieldOf(data, NFTA_IMMEDIATE_DATA) : nullptr;
  const nlattr* verdict = FieldOf(value, NFTA_DATA_VERDICT);
  const std::string match = kind == "match" ? TextOf(FieldOf(data, NFTA_MATCH_NAME)) : "";
  const std::string target = kind == "target" ? TextOf(FieldOf(data, NFTA_TARGET_NAME)) : "";
  if (kind == "cmp" && loaded && NumberOf(FieldOf(data, NFTA_CMP_OP)) == NFT_CMP_EQ) {
    const std::string_view bytes = BytesOf(FieldOf(FieldOf(data, NFTA_CMP_DATA), NFTA_DATA_VALUE));
    if (loaded != NFT_META_NFPROTO) {
      (loaded == NFT_META_IIFNAME ? rule.iifname : rule.oifname) =
          UpToNull(bytes) + (bytes.ends_with('\0') ? "" : "*");
    } else {
      (bytes.starts_with(char{NFPROTO_IPV4}) ? reading.only_ipv4 : rule.other_matches) = true;
    }
  } else if (verdict) {
    rule.verdict = VerdictOf(NumberOf(FieldOf(verdict, NFTA_VERDICT_CODE)).value_or(NFT_CONTINUE));
    rule.target = TextOf(FieldOf(verdict, NFTA_VERDICT_CHAIN));
  } else if (kind == "reject" || target == "REJECT") {
    rule.verdict = Verdict::kDrop;
  } else if (kind == "counter" || kind == "objref") {
    rule.counts = true;
  } else if (kind == "limit" || match == "limit") {
    rule.limited = true;
  } else if (match == "comment") {
    rule.comment = TextOf(FieldOf(data, NFTA_MATCH_INFO));
  } else if (kind != "log" && target != "LOG" && target != "NFLOG") {
    rule.other_matches = true;
  }
}

FilterRule ReadRule(nlmsghdr* answer) {
  RuleReading reading{{.handle = HandleOf(FieldOf(answer, NFTA_RULE_HANDLE))}};
  FilterRule& rule = reading.rule;
  // The user data is a list of type, length and value. nft writes the comment first, with type 0.
  const std::string_view user_data = BytesOf(FieldOf(answer, NFTA_RULE_USERDATA));
  if (user_data.size() > 2 && user_data[0] == 0) rule.comment = UpToNull(user_data.substr(2));
  const nlattr* list = FieldOf(answer, NFTA_RULE_EXPRESSIONS);
  if (!list) return rule;
  int left = nla_len(list);
  for (const auto* one = static_cast<const nlattr*>(nla_data(list)); nla_ok(one, left);
       one = nla_next(one, &left)) {
    ReadExpression(one, reading);
  }
  // A match on IPv4 does not count as a condition of a rule that drops. In an `inet` table, nft
  // itself adds that match before `reject with icmp`.
  if (reading.only_ipv4 && rule.verdict != Verdict::kDrop) rule.other_matches = true;
  return rule;
}

const char* FamilyName(std::uint8_t family) {
  if (family == NFPROTO_IPV4) return "ip";
  if (family == NFPROTO_IPV6) return "ip6";
  return family == NFPROTO_INET ? "inet" : nullptr;
}

std::uint8_t FamilyOf(nlmsghdr* answer) {
  return static_cast<nfgenmsg*>(nlmsg_data(answer))->nfgen_family;
}

int ReadTables(NetlinkSocket& socket, std::vector<FilterTable>& out) {
  NetlinkMessage question = NftRequest(NFT_MSG_GETTABLE, NLM_F_DUMP, NFPROTO_UNSPEC);
  return socket.Ask(question, [&](nlmsghdr* answer) {
    const char* family = FamilyName(FamilyOf(answer));
    if (family) out.push_back({family, TextOf(FieldOf(answer, NFTA_TABLE_NAME))});
  });
}

int ReadForwardingTables(NetlinkSocket& socket, std::vector<FilterTable>& out) {
  std::map<std::pair<std::uint8_t, std::string>, std::vector<FilterChain>> tables;
  NetlinkMessage of_chains = NftRequest(NFT_MSG_GETCHAIN, NLM_F_DUMP, NFPROTO_UNSPEC);
  int error = socket.Ask(of_chains, [&](nlmsghdr* answer) {
    const std::uint8_t family = FamilyOf(answer);
    if (!FamilyName(family)) return;
    const auto hook = NumberOf(FieldOf(FieldOf(answer, NFTA_CHAIN_HOOK), NFTA_HOOK_HOOKNUM));
    tables[{family, TextOf(FieldOf(answer, NFTA_CHAIN_TABLE))}].push_back(
        {.name = TextOf(FieldOf(answer, NFTA_CHAIN_NAME)),
         .forward_hook = hook == NF_INET_FORWARD,
         .policy_drop = NumberOf(FieldOf(answer, NFTA_CHAIN_POLICY)) == NF_DROP});
  });
  for (auto& [table, chains] : tables) {
    if (error != 0) break;
    if (std::ranges::none_of(chains, &FilterChain::forward_hook)) continue;
    std::map<std::string, std::vector<FilterRule>> rules;
    NetlinkMessage of_rules = NftRequest(NFT_MSG_GETRULE, NLM_F_DUMP, table.first);
    of_rules.PutText(NFTA_RULE_TABLE, table.second);
    error = socket.Ask(of_rules, [&](nlmsghdr* answer) {
      rules[TextOf(FieldOf(answer, NFTA_RULE_CHAIN))].push_back(ReadRule(answer));
    });
    for (FilterChain& chain : chains) chain.rules = std::move(rules[chain.name]);
    out.push_back({FamilyName(table.first), table.second, std::move(chains)});
  }
  return error;
}

}  // namespace

Ruleset::Ruleset() = default;
Ruleset::~Ruleset() = default;

NetlinkSocket* Ruleset::Socket() {
  if (!socket_) socket_ = NetlinkSocket::Open(NETLINK_NETFILTER);
  return socket_.get();
}

std::uint32_t Ruleset::Generation() {
  std::uint32_t generation = 0;
  if (!Socket()) return generation;
  NetlinkMessage question = NftRequest(NFT_MSG_GETGEN, 0, NFPROTO_UNSPEC);
  socket_->Ask(question, [&](nlmsghdr* answer) {
    generation = NumberOf(FieldOf(answer, NFTA_GEN_ID)).value_or(0);
  });
  return generation;
}

std::uint64_t Ruleset::TableHandle(const std::string& name, bool ipv6) {
  std::uint64_t handle = 0;
  if (!Socket()) return handle;
  NetlinkMessage question = NftRequest(NFT_MSG_GETTABLE, 0, ipv6 ? NFPROTO_IPV6 : NFPROTO_IPV4);
  question.PutText(NFTA_TABLE_NAME, name);
  socket_->Ask(question,
               [&](nlmsghdr* answer) { handle = HandleOf(FieldOf(answer, NFTA_TABLE_HANDLE)); });
  return handle;
}

std::optional<std::vector<FilterTable>> Ruleset::Tables() { return Read(&ReadTables); }

std::optional<std::vector<FilterTable>> Ruleset::ForwardingTables() {
  return Read(&ReadForwardingTables);
}

std::optional<std::vector<FilterTable>> Ruleset::Read(Reader reader) {
  if (!Socket()) return std::nullopt;
  constexpr int kAttempts = 20;
  int error = EAGAIN;
  for (int attempt = 0; attempt < kAttempts && error == EAGAIN; ++attempt) {
    const std::uint32_t generation = Generation();
    std::vector<FilterTable> tables;
    error = reader(*socket_, tables);
    if (error == 0 && Generation() != generation) error = EAGAIN;
    if (error == 0) return tables;
  }
  errno = error;
  return std::nullopt;
}

}  // namespace swarm::links
