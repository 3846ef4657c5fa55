#include "reach.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace swarm::network_overlay {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// One node is asked at a time, with two packets. So however many there are, four packets a second
// leave this node.
constexpr Duration kBetweenNodes = milliseconds(500);
constexpr Duration kPatience = seconds(2);
constexpr Duration kAgainIfGood = seconds(10);
constexpr Duration kAgainIfNot = seconds(5);
// Half a minute: by then others have noticed a node that is down.
constexpr int kLostEchoes = 6;
// Of what others have told. One node after the other is tried, so this takes longer if there are
// many.
constexpr int kFailuresTold = 5;
constexpr int kGoodAgain = 2;
// Labels go to all managers.
constexpr std::size_t kMostEntries = 40;
constexpr std::size_t kSmallEcho = 64;

}  // namespace

// Believes a change only when it was seen several times in a row.
class Reach::Verdict {
 public:
  void Add(bool works, int failures) {
    in_a_row_ = works == worked_ ? in_a_row_ + 1 : 1;
    worked_ = works;
    if (in_a_row_ >= (works ? kGoodAgain : failures)) fault_ = !works;
  }
  bool fault() const { return fault_; }
  // Neither a fault nor on the way to one.
  bool good() const { return !fault_ && worked_; }

 private:
  bool worked_ = true;
  int in_a_row_ = 0;
  bool fault_ = false;
};

struct Reach::Peer {
  // Of one pair of packets.
  struct Question {
    std::uint16_t small = 0;
    std::uint16_t full = 0;
    bool small_answered = false;
    bool full_answered = false;
    SteadyTime asked;
  };

  std::string ingress_address;
  SteadyTime due;
  std::optional<Question> question;
  Verdict tunnel;
  Verdict size;
  std::map<std::string, Verdict> ports;  // that others have told of
};

Reach::Reach(Loop& loop, const Clock& clock, ReachOptions options, Function<void()> changed)
    : loop_(loop), clock_(clock), options_(options), changed_(std::move(changed)) {
  tick_ = loop_.After(kBetweenNodes, [this] { Tick(); });
}

Reach::~Reach() = default;

void Reach::Use(std::unique_ptr<Echoes> echoes) {
  echoes_ = std::move(echoes);
  for (const auto& [node, peer] : peers_) peer->question.reset();
}

void Reach::SetPeers(const std::vector<ReachPeer>& peers) {
  std::set<std::string> known;
  for (const ReachPeer& peer : peers) {
    known.insert(peer.node);
    auto& own = peers_[peer.node];
    if (!own) own = std::make_unique<Peer>();
    if (own->ingress_address == peer.ingress_address) continue;
    own->ingress_address = peer.ingress_address;
    own->due = clock_.SteadyNow();
    own->question.reset();
  }
  std::erase_if(peers_, [&known](const auto& peer) { return !known.contains(peer.first); });
  Update();
}

void Reach::Tell(const std::string& node, const std::string& port, bool works) {
  const auto found = peers_.find(node);
  if (found == peers_.end()) return;
  found->second->ports[port].Add(works, kFailuresTold);
  Update();
}

void Reach::Tick() {
  tick_ = loop_.After(kBetweenNodes, [this] { Tick(); });
  if (!echoes_) return;
  ReadAnswers();
  for (const auto& [node, peer] : peers_) {
    if (peer->question) Judge(*peer);
  }
  AskNext();
  Update();
}

void Reach::ReadAnswers() {
  const std::vector<std::uint16_t> answered = echoes_->Answered();
  const std::set<std::uint16_t> numbers(answered.begin(), answered.end());
  for (const auto& [node, peer] : peers_) {
    if (!peer->question) continue;
    peer->question->small_answered |= numbers.contains(peer->question->small);
    peer->question->full_answered |= numbers.contains(peer->question->full);
  }
}

void Reach::Judge(Peer& peer) {
  const Peer::Question& question = *peer.question;
  const SteadyTime now = clock_.SteadyNow();
  const bool complete = question.small_answered && question.full_answered;
  if (!complete && now - question.asked < kPatience) return;
  const bool any = question.small_answered || question.full_answered;
  peer.tunnel.Add(any, kLostEchoes);
  // If nothing arrives, it is not because of the size.
  if (any) peer.size.Add(question.full_answered, kLostEchoes);
  peer.question.reset();
  peer.due = now + (peer.tunnel.good() && peer.size.good() ? kAgainIfGood : kAgainIfNot);
}

void Reach::AskNext() {
  Peer* next = nullptr;
  for (const auto& [node, peer] : peers_) {
    if (peer->question || peer->ingress_address.empty()) continue;
    if (next == nullptr || peer->due < next->due) next = peer.get();
  }
  const SteadyTime now = clock_.SteadyNow();
  if (next == nullptr || next->due > now) return;
  Peer::Question question;
  question.small = ++last_number_;
  question.full = ++last_number_;
  question.asked = now;
  next->question = question;
  echoes_->Ask(next->ingress_address, question.small, kSmallEcho);
  echoes_->Ask(next->ingress_address, question.full, options_.mtu);
}

void Reach::Update() {
  std::vector<std::string> faults;
  for (const auto& [node, peer] : peers_) {
    if (peer->tunnel.fault()) {
      faults.push_back(node + " udp/" + std::to_string(options_.tunnel_port));
    } else if (peer->size.fault()) {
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
