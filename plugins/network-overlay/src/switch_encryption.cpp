#include "switch_encryption.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <tuple>
#include <utility>

#include "switch_traces.h"

namespace swarm::network_overlay {
namespace {

// Docker Engines use the same mark, so firewalls need to know only one mark.
constexpr std::uint32_t kMark = 0xd0c4e3;
constexpr std::size_t kKeySize = 16;
// The first bit of an SPI distinguishes ESP from VXLAN at the tunnel port.
constexpr std::uint32_t kIndexInUdp = 0x80000000;

std::string BigEndian(std::uint32_t number) {
  std::string out;
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(number >> shift & 0xff);
  return out;
}

// An IPv4 address is mapped to IPv6, as in ::ffff:192.0.2.1.
std::string SixteenBytes(const base::IpAddress& address) {
  const std::string bytes(address.data(), address.data() + address.size());
  return address.ipv6() ? bytes : std::string(10, '\0') + "\xff\xff" + bytes;
}

Status EncryptionError(int error) {
  return {Code::kFailedPrecondition,
          std::string("cannot encrypt traffic to other nodes: ") + std::strerror(error)};
}

}  // namespace

std::uint32_t SecurityIndex(const base::IpAddress& from, const base::IpAddress& to,
                            std::uint64_t time) {
  std::uint32_t hash = 0x811c9dc5;
  for (const char byte :
       SixteenBytes(from) + BigEndian(static_cast<std::uint32_t>(time)) + SixteenBytes(to)) {
    hash = (hash ^ static_cast<unsigned char>(byte)) * 0x01000193;
  }
  return hash;
}

Result<SwitchEncryption> SwitchEncryption::Make(const links::NetworkNamespace& host,
                                                const std::string& name,
                                                const base::IpAddress& local,
                                                const base::IpAddress& advertised,
                                                std::uint16_t port) {
  std::unique_ptr<links::Security> security;
  SWARM_RETURN_IF_ERROR(host.Inside([&] {
    security = links::Security::Open(SecurityGroup(name));
    return security ? Status::Ok() : EncryptionError(errno);
  }));
  return SwitchEncryption(std::move(security), name, local, advertised, port);
}

Status SwitchEncryption::CheckKernelSupport(const links::NetworkNamespace& inside) const {
  if (local_.unspecified()) {
    return {Code::kFailedPrecondition, "this node has no address of its own for tunnels"};
  }
  // Try it in the switch's namespace, where it disturbs nothing.
  return inside.Inside([&] {
    const auto trial = links::Security::Open(SecurityGroup(name_));
    const links::SecurityState state{local_, local_, 0x1000, std::string(kKeySize + 4, 'x')};
    const int error = trial ? trial->Add(state) : errno;
    if (error == 0) trial->Remove(state);
    if (error == 0 || error == EEXIST) return Status::Ok();
    return Status(Code::kUnimplemented,
                  std::string("this kernel cannot encrypt packets (") + std::strerror(error) +
                      "); it needs ESP with AES-GCM: CONFIG_INET_ESP and CONFIG_CRYPTO_GCM");
  });
}

Status SwitchEncryption::SetKeys(std::vector<TunnelKey> keys) {
  std::erase_if(keys, [](const TunnelKey& key) { return key.key.size() != kKeySize; });
  std::sort(keys.begin(), keys.end(),
            [](const TunnelKey& a, const TunnelKey& b) { return a.time < b.time; });
  keys_ = std::move(keys);
  return Apply(false);
}

Status SwitchEncryption::EncryptAll(bool all) {
  all_ = all;
  if (!all) std::erase_if(networks_, [](const auto& one) { return one.second.tunnels.empty(); });
  // When enabling, remove nothing: after a restart, the kernel has policies for nodes that this
  // object does not know yet.
  return Apply(!all);
}

void SwitchEncryption::SetNetwork(const std::string& network, std::set<std::uint32_t> tunnels) {
  networks_[network].tunnels = std::move(tunnels);
}

Status SwitchEncryption::RemoveNetwork(std::string_view network) {
  const auto found = networks_.find(network);
  if (found == networks_.end()) return Status::Ok();
  networks_.erase(found);
  return Apply(networks_.empty());
}

Status SwitchEncryption::AddNode(const std::string& network, const base::IpAddress& node) {
  const bool known = std::ranges::any_of(
      networks_, [&node](const auto& one) { return one.second.nodes.contains(node); });
  networks_[network].nodes.insert(node);
  return known ? Status::Ok() : Apply(false);
}

Status SwitchEncryption::SetNodes(const std::string& network, std::set<base::IpAddress> nodes) {
  networks_[network].nodes = std::move(nodes);
  return Apply(true);
}

std::set<base::IpAddress> SwitchEncryption::Nodes() const {
  std::set<base::IpAddress> nodes;
  for (const auto& [id, network] : networks_) {
    nodes.insert(network.nodes.begin(), network.nodes.end());
  }
  std::erase_if(nodes, [this](const auto& node) {
    return node == advertised_ || node.ipv6() != local_.ipv6();
  });
  return nodes;
}

// SPIs and keys are derived from the addresses that both ends know. A state for ESP in UDP has
// another SPI than a state for bare ESP, because the kernel has both while the setting changes.
links::SecurityState SwitchEncryption::StateFor(const base::IpAddress& from,
                                                const base::IpAddress& to,
                                                const TunnelKey& key) const {
  const std::uint32_t index =
      all_ ? SecurityIndex(from, to, ~key.time) | kIndexInUdp : SecurityIndex(from, to, key.time);
  return {from == advertised_ ? local_ : from, to == advertised_ ? local_ : to, index,
          key.key + BigEndian(index), all_ ? port_ : std::uint16_t{0}};
}

// Brings the kernel's states and policies up to date. The kernel may hold entries of an earlier
// run.
Status SwitchEncryption::Apply(bool remove_others) {
  using Kind = links::SecurityPolicy::Kind;
  std::vector<links::SecurityState> states;
  std::vector<links::SecurityPolicy> policies;
  for (const base::IpAddress& node : Nodes()) {
    for (const TunnelKey& key : keys_) {
      states.push_back(StateFor(advertised_, node, key));
      states.push_back(StateFor(node, advertised_, key));
    }
    if (all_ && keys_.empty()) continue;
    // Send with the second key, as the newest may not have reached all nodes. Without a key,
    // packets are dropped.
    const TunnelKey* sending = keys_.empty() ? nullptr : &keys_[keys_.size() > 1 ? 1 : 0];
    const std::uint32_t index = sending ? StateFor(advertised_, node, *sending).index : 1;
    policies.push_back({local_, node, port_, all_ ? 0 : kMark, index});
  }
  const auto any = base::IpAddress::Unspecified(local_.ipv6());
  for (const Kind kind : {Kind::kBlockOthers, Kind::kRequireOnInput}) {
    if (all_) policies.push_back({any, any, port_, 0, 0, kind});
  }
  std::vector<links::SecurityState> listed;
  std::vector<links::SecurityPolicy> old_policies;
  if (const int error = security_->List(listed); error != 0) return EncryptionError(error);
  if (const int error = security_->List(old_policies); error != 0) return EncryptionError(error);
  std::set<std::tuple<base::IpAddress, base::IpAddress, std::uint32_t>> old_states;
  for (const links::SecurityState& old : listed) old_states.emplace(old.from, old.to, old.index);
  for (const links::SecurityState& state : states) {
    if (old_states.erase({state.from, state.to, state.index}) != 0) continue;
    if (const int error = security_->Add(state); error != 0) return EncryptionError(error);
  }
  for (const links::SecurityPolicy& policy : policies) {
    const bool exists = std::erase(old_policies, policy) != 0;
    if (const int error = exists ? 0 : security_->Set(policy); error != 0)
      return EncryptionError(error);
    std::erase_if(old_policies, [&](const links::SecurityPolicy& old) {
      if (old.to != policy.to || old.kind != policy.kind) return false;
      // If both policies select the same packets, the new policy has already replaced the old one.
      // Otherwise remove the old one.
      if (old.mark != policy.mark || old.from != policy.from) security_->Remove(old);
      return true;
    });
  }
  if (!remove_others) return Status::Ok();
  for (const links::SecurityPolicy& old : old_policies) security_->Remove(old);
  for (const auto& [from, to, index] : old_states)
    security_->Remove(links::SecurityState{from, to, index});
  return Status::Ok();
}

std::string SwitchEncryption::Rules(bool all) const {
  std::string tunnels;
  for (const auto& [id, network] : networks_) {
    for (const std::uint32_t tunnel : network.tunnels) {
      tunnels += (tunnels.empty() ? "" : ", ") + std::to_string(tunnel);
    }
  }
  const std::string table = (local_.ipv6() ? "table ip6 " : "table ip ") + name_ + "_ipsec";
  const std::string remove = table + " {\n}\ndelete " + table + "\n";
  if (all || tunnels.empty()) return remove;
  // The id of a tunnel has 24 bits, after 12 bytes of headers.
  const std::string packets =
      "udp dport " + std::to_string(port_) + " @th,96,24 { " + tunnels + " } ";
  return remove + table +
         " {\n"
         "  chain output {\n"
         "    type route hook output priority mangle; policy accept;\n"
         "    " +
         packets + "meta mark set " + std::to_string(kMark) +
         "\n"
         "  }\n"
         "  chain input {\n"
         "    type filter hook input priority filter; policy accept;\n"
         "    " +
         packets +
         "meta secpath missing drop\n"
         "  }\n"
         "}\n";
}

}  // namespace swarm::network_overlay
