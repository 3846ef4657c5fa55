#include "reach.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "mtu_search.h"
#include "packet_sizes.h"
#include "verdict.h"

namespace swarm::network_overlay {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// One node is probed at a time, with two or three echoes, or ten during a search for its MTU. So
// the rate does not depend on how many nodes there are.
constexpr Duration kBetweenNodes = milliseconds(500);
constexpr Duration kEchoTimeout = seconds(2);
constexpr Duration kEchoIntervalIfStable = seconds(5);
constexpr Duration kEchoIntervalIfChanging = seconds(1);
// This many unanswered rounds in a row are a fault. They take about 15 seconds. By then gossip has
// noticed a machine that is off.
constexpr int kLostEchoesForFault = 5;
// The threshold for failures reported through RecordPortResult. Nodes are tried in turn, so
// reaching it takes longer in a large cluster.
constexpr int kReportedFailuresForFault = 5;
// The list of faults is limited, because labels are replicated to all managers.
constexpr std::size_t kMostEntries = 40;
constexpr int kSmallEcho = 64;

}  // namespace

struct Reach::Peer {
  // One round of echoes.
  struct EchoRound {
    std::map<std::uint16_t, int> sizes;  // the size of each echo, by its sequence number
    int largest_answered = 0;
    bool last_answered = false;
    SteadyTime asked;
  };

  ReachPeer known;
  SteadyTime due;
  std::optional<EchoRound> round;
  Verdict tunnel;
  MtuSearch search;
  int route_mtu = 0;
  // Whether the peer answered an echo in the last round. True before the first round.
  bool answered = true;
  std::map<std::string, Verdict> ports;  // reported through RecordPortResult
};

Reach::Reach(Loop& loop, const Clock& clock, ReachOptions options, Function<void()> changed)
    : loop_(loop), clock_(clock), options_(options), changed_(std::move(changed)) {
  tick_ = loop_.After(kBetweenNodes, [this] { Tick(); });
}

Reach::~Reach() = default;

void Reach::Use(std::unique_ptr<Echoes> echoes, std::unique_ptr<HostRoutes> routes) {
  routes_ = std::move(routes);
  echoes_ = std::move(echoes);
  for (const auto& [node, peer] : peers_) peer->round.reset();
}

void Reach::SetPeers(const std::vector<ReachPeer>& peers) {
  std::set<std::string> known;
  for (const ReachPeer& peer : peers) {
    known.insert(peer.node);
    auto& own = peers_[peer.node];
    if (!own) own = std::make_unique<Peer>();
    const ReachPeer before = std::exchange(own->known, peer);
    if (before.lost && !peer.lost) {
      own->tunnel = {};
      own->ports.clear();
    }
    if (peer.doubtful) own->ports.clear();
    // Probe a node that gossip suspects at once: the leader is about to ask whether its machine
    // still runs.
    if (peer.doubtful && !before.doubtful) own->due = clock_.SteadyNow();
    if (before.ingress_address == peer.ingress_address) continue;
    ReadRoute(*own);
    own->due = clock_.SteadyNow();
    own->round.reset();
  }
  std::erase_if(peers_, [&known](const auto& peer) { return !known.contains(peer.first); });
  Update();
}

void Reach::RecordPortResult(const std::string& node, const std::string& port, bool works) {
  const auto found = peers_.find(node);
  if (found == peers_.end() || found->second->known.doubtful) return;
  found->second->ports[port].Add(works, kReportedFailuresForFault);
  Update();
}

void Reach::SetOtherFaults(std::vector<std::string> entries) {
  if (entries == other_faults_) return;
  other_faults_ = std::move(entries);
  Update();
}

Reach::Sizes Reach::Measured() const {
  Sizes sizes;
  sizes.complete = !peers_.empty();
  const auto lower = [](int& least, int bytes) {
    if (bytes != 0 && (least == 0 || bytes < least)) least = bytes;
  };
  for (const auto& [node, peer] : peers_) {
    lower(sizes.limit, peer->route_mtu);
    const int size = peer->search.size();
    if (size == 0) {
      sizes.complete = sizes.complete && peer->tunnel.fault();
      continue;
    }
    const int outer = size + options_.overhead;
    lower(sizes.answered, outer);
    // No echo is larger than the ingress network's MTU, so the path may carry more than an echo of
    // that size shows. If such an echo also fills Ethernet's MTU, only the route's MTU sets the
    // limit.
    if (size < options_.mtu || outer < kEthernetMtu) lower(sizes.limit, outer);
  }
  return sizes;
}

bool Reach::IsSilent(const std::string& node) const {
  const auto found = peers_.find(node);
  if (found == peers_.end()) return false;
  const Verdict& tunnel = found->second->tunnel;
  return tunnel.fault() || (!tunnel.good() && !tunnel.may_be_changing());
}

bool Reach::HasAnswered(const std::string& node) const {
  const auto found = peers_.find(node);
  return found != peers_.end() && found->second->answered;
}

void Reach::Tick() {
  tick_ = loop_.After(kBetweenNodes, [this] { Tick(); });
  if (!echoes_) return;
  ReadAnswers();
  for (const auto& [node, peer] : peers_) {
    if (peer->round) EvaluateRound(*peer);
  }
  AskNext();
  Update();
}

void Reach::ReadAnswers() {
  const std::vector<std::uint16_t> answered = echoes_->Answered();
  const std::set<std::uint16_t> numbers(answered.begin(), answered.end());
  for (const auto& [node, peer] : peers_) {
    if (!peer->round) continue;
    Peer::EchoRound& round = *peer->round;
    for (const auto& [number, size] : round.sizes) {
      if (!numbers.contains(number)) continue;
      round.largest_answered = std::max(round.largest_answered, size);
      round.last_answered = round.last_answered || size == kSmallEcho;
    }
  }
}

void Reach::EvaluateRound(Peer& peer) {
  const SteadyTime now = clock_.SteadyNow();
  if (!peer.round->last_answered && now - peer.round->asked < kEchoTimeout) return;
  const int largest = peer.round->largest_answered;
  peer.round.reset();
  peer.answered = largest != 0;
  peer.tunnel.Add(peer.answered, kLostEchoesForFault);
  // If no echo arrives at all, the size is not the cause.
  if (largest != 0) peer.search.Add(largest);
  // By now, routers have reported their MTU in reply to HostRoutes::Probe.
  ReadRoute(peer);
  if (largest != 0 && peer.search.busy()) {
    // Probe this node first, because large packets are lost until the search ends.
    peer.due = SteadyTime::min();
  } else {
    const bool settled = peer.tunnel.fault() != peer.answered;
    peer.due = now + (settled ? kEchoIntervalIfStable : kEchoIntervalIfChanging);
  }
}

void Reach::ReadRoute(Peer& peer) {
  peer.route_mtu = routes_ ? routes_->Mtu(peer.known.node) : 0;
  const int fits = peer.route_mtu == 0 ? options_.mtu : peer.route_mtu - options_.overhead;
  peer.search.SetCeiling(std::max(std::min(fits, options_.mtu), kSmallEcho));
}

void Reach::AskNext() {
  const SteadyTime now = clock_.SteadyNow();
  // In a large cluster, probing all nodes takes long, so two kinds of nodes go first: those whose
  // last result contradicts their verdict, and those that answer although gossip suspects them or
  // has declared them dead. The routes to the latter are kept only while their answers are seen.
  const auto rank = [](const Peer& peer) {
    const bool contradicts_verdict = peer.tunnel.fault() ? peer.answered : !peer.tunnel.good();
    return std::pair(
        !contradicts_verdict && !((peer.known.lost || peer.known.doubtful) && peer.answered),
        peer.due);
  };
  Peer* next = nullptr;
  for (const auto& [node, peer] : peers_) {
    if (peer->round || peer->known.ingress_address.empty() || peer->due > now) continue;
    if (next == nullptr || rank(*peer) < rank(*next)) next = peer.get();
  }
  if (next == nullptr) return;
  if (routes_) routes_->Probe(next->known.node);
  std::vector<int> sizes = next->search.Probes();
  // The answer to this last, small echo shows that no other answer is still to come.
  sizes.push_back(kSmallEcho);
  next->round = Peer::EchoRound();
  next->round->asked = now;
  for (const int size : sizes) {
    next->round->sizes[++last_number_] = size;
    echoes_->Ask(next->known.ingress_address, last_number_, static_cast<std::size_t>(size));
  }
}

void Reach::Update() {
  std::vector<std::string> faults;
  for (const auto& [node, peer] : peers_) {
    if (peer->known.lost) continue;
    const int size = peer->search.size();
    if (peer->tunnel.fault()) {
      faults.push_back(node + " udp/" + std::to_string(options_.tunnel_port));
    } else if (size != 0 && size < (peer->known.swarmd ? kSmallestMtu : options_.mtu)) {
      faults.push_back(node + " mtu/" + std::to_string(options_.mtu));
    }
    for (const auto& [port, verdict] : peer->ports) {
      if (!verdict.fault()) continue;
      std::string fault = node;
      fault += ' ';
      fault += port;
      faults.push_back(std::move(fault));
    }
  }
  faults.insert(faults.end(), other_faults_.begin(), other_faults_.end());
  std::string text;
  for (std::size_t i = 0; i < std::min(faults.size(), kMostEntries); ++i) {
    text += (i == 0 ? "" : "; ") + faults[i];
  }
  if (faults.size() > kMostEntries) {
    text += "; " + std::to_string(faults.size() - kMostEntries) + " more";
  }
  if (text == text_) return;
  text_ = std::move(text);
  changed_();
}

}  // namespace swarm::network_overlay
