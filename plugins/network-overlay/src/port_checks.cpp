#include "port_checks.h"

#include <algorithm>
#include <chrono>

namespace swarm::network_overlay {
namespace {

constexpr std::size_t kMostPorts = 16;
constexpr Duration kSynTimeout = std::chrono::seconds(2);
constexpr Duration kSynIntervalIfGood = std::chrono::seconds(10);
constexpr Duration kSynIntervalIfFailing = std::chrono::seconds(2);
// This many lost SYNs in a row are a fault. They take about 15 seconds. By then the other node has
// learnt of a new port, or is known to be down.
constexpr int kLostSynsForFault = 5;

// Returns the nodes that follow `own` in the ring of addresses, up to and including the next
// swarmd.
std::vector<std::string> FollowingNodes(const std::string& own, std::vector<ReachPeer> peers) {
  std::ranges::sort(peers, [&own](const ReachPeer& a, const ReachPeer& b) {
    return (a.node < own) == (b.node < own) ? a.node < b.node : b.node < own;
  });
  std::vector<std::string> nodes;
  for (const ReachPeer& peer : peers) {
    nodes.push_back(peer.node);
    if (peer.swarmd) break;
  }
  return nodes;
}

}  // namespace

void PortChecks::Set(const std::vector<ReachPeer>& peers, const std::set<std::uint16_t>& ports) {
  std::set<Key> wanted;
  ipv4_nodes_.clear();
  for (const ReachPeer& peer : peers) {
    // Forwarding is probed over IPv4 only, because the switch has IPv6 only while tasks need it.
    if (!peer.node.contains(':')) ipv4_nodes_.push_back(peer.node);
  }
  if (!ipv4_nodes_.empty()) wanted.emplace();
  for (const std::string& node : FollowingNodes(options_.own_address, peers)) {
    auto port = ports.begin();
    for (std::size_t i = 0; i < kMostPorts && port != ports.end(); ++i)
      wanted.emplace(node, *port++);
  }
  std::erase_if(checks_, [&wanted](const auto& check) { return !wanted.contains(check.first); });
  for (const Key& key : wanted) {
    const auto [check, fresh] = checks_.try_emplace(key);
    if (fresh) check->second.due = clock_.SteadyNow();
  }
}

void PortChecks::Tick() {
  auto next = checks_.end();
  for (auto it = checks_.begin(); it != checks_.end(); ++it) {
    if (it->second.sent) EvaluateProbe(it->first, it->second);
    if (!it->second.sent && (next == checks_.end() || it->second.due < next->second.due)) next = it;
  }
  if (next != checks_.end() && next->second.due <= clock_.SteadyNow()) {
    Begin(next->first, next->second);
  }
}

void PortChecks::Begin(const Key& key, Check& check) {
  check.sent = clock_.SteadyNow();
  if (key == Key()) {
    const std::string& node = ipv4_nodes_[next_node_++ % ipv4_nodes_.size()];
    check.probe = send_(true, node, options_.gossip_port);
    check.control = send_(false, node, options_.gossip_port);
  } else {
    check.probe = send_(false, key.first, key.second);
    check.control = send_(false, options_.switch_end, key.second);
  }
}

void PortChecks::EvaluateProbe(const Key& key, Check& check) {
  const SteadyTime now = clock_.SteadyNow();
  const bool works = check.probe && check.probe->Accepted();
  if (!works && now - *check.sent < kSynTimeout) return;
  const bool fails = !works && check.probe && check.control && check.control->Accepted();
  const bool forwarding = key == Key();
  // If the control fails too, a port has no fault, because nobody listens there any more. For
  // forwarding, such a result only shows that one node is unreachable, so it is ignored.
  if (works || fails || !forwarding) check.verdict.Add(!fails, kLostSynsForFault);
  if (works || check.verdict.fault()) (forwarding ? tried_forwarding_ : tried_ports_) = true;
  check.ended = check.ended || !fails || check.verdict.fault();
  check.due = now + (check.verdict.good() ? kSynIntervalIfGood : kSynIntervalIfFailing);
  check.sent.reset();
  check.probe.reset();
  check.control.reset();
}

std::vector<std::string> PortChecks::DeadPorts() const {
  std::vector<std::string> entries;
  std::string node;
  for (const auto& [key, check] : checks_) {
    if (key == Key() || !check.verdict.fault()) continue;
    if (std::exchange(node, key.first) == key.first) {
      entries.back() += ',';
    } else {
      entries.push_back(node + " ports/");
    }
    entries.back() += std::to_string(key.second);
  }
  return entries;
}

bool PortChecks::ForwardingFails() const {
  const auto found = checks_.find(Key());
  return found != checks_.end() && found->second.verdict.fault();
}

bool PortChecks::Complete() const {
  return std::ranges::all_of(checks_, [](const auto& check) { return check.second.ended; });
}

}  // namespace swarm::network_overlay
