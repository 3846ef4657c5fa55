#include "kernel_options.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "links/links.h"
#include "links/network_namespace.h"
#include "links/nft.h"

namespace swarm::network_overlay {
namespace {

struct NftOption {
  const char* name;
  const char* rule;
  const char* family = "ip";

  std::string Script() const {
    return std::string("table ") + family + " trial {\nchain trial {\n" + rule + "\n}\n}\n";
  }
};

constexpr NftOption kNftOptions[] = {
    {"CONFIG_NF_TABLES_INET", "accept", "inet"},
    {"CONFIG_NFT_CT", "ct state new"},
    {"CONFIG_NFT_NAT", "dnat to 192.0.2.1"},
    {"CONFIG_NFT_MASQ", "masquerade"},
    {"CONFIG_NFT_REDIR", "redirect"},
    {"CONFIG_NFT_REJECT", "reject"},
    {"CONFIG_NFT_NUMGEN", "meta mark set numgen random mod 2"},
    {"CONFIG_NFT_FIB_IPV4", "fib daddr type local"},
};

bool IsUnsupported(const links::NetworkNamespace& space, const std::string& script) {
  std::string nft_error;
  (void)space.Inside([&] {
    nft_error = links::RunNft(script).output;
    return Status::Ok();
  });
  return std::ranges::any_of(std::array{ENOENT, EOPNOTSUPP, EPROTONOSUPPORT},
                             [&](int error) { return nft_error.contains(std::strerror(error)); });
}

std::vector<std::string> MissingNftOptions(const links::NetworkNamespace& space) {
  std::string all;
  for (const NftOption& option : kNftOptions) all += option.Script();
  if (!IsUnsupported(space, all)) return {};
  if (IsUnsupported(space, "add table ip trial\n")) return {"CONFIG_NF_TABLES"};
  std::vector<std::string> out;
  for (const NftOption& option : kNftOptions) {
    if (IsUnsupported(space, option.Script())) out.emplace_back(option.name);
  }
  return out;
}

OptionalFeatures ProbeFeatures() {
  const auto space = links::NetworkNamespace::Make();
  if (!space.ok()) return {};
  const std::string timeout =
      "table ip trial {\nct timeout trial { protocol tcp; policy = { close : 2 }; }\n}\n";
  const NftOption bridge{"", "type filter hook prerouting priority 0", "bridge"};
  return {.timeouts = !IsUnsupported(*space, timeout),
          .sockets = !IsUnsupported(*space, NftOption{"", "socket transparent 1"}.Script()),
          .bridge_tables = !IsUnsupported(*space, bridge.Script())};
}

}  // namespace

OptionalFeatures KernelFeatures() {
  static const OptionalFeatures features = ProbeFeatures();
  return features;
}

std::vector<std::string> MissingKernelOptions() {
  const auto space = links::NetworkNamespace::Make();
  if (space.status().code() == Code::kNotFound) return {"CONFIG_NET_NS"};
  if (!space.ok()) return {};
  std::vector<std::string> out = MissingNftOptions(*space);
  auto links = links::Links::Of(*space);
  if (!links.ok()) return out;
  const auto note = [&out](const char* option, const Status& tried) {
    if (tried.code() == Code::kUnimplemented) out.emplace_back(option);
  };
  note("CONFIG_BRIDGE", links->AddBridge({.name = "bridge"}));
  note("CONFIG_VETH", links->AddPair({.name = "one"}, {.name = "other"}));
  note("CONFIG_IP_MULTIPLE_TABLES", links->AddMarkRule({.mark = 1, .table = 1}));
  return out;
}

}  // namespace swarm::network_overlay
