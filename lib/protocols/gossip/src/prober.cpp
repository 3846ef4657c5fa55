#include "prober.h"

#include <algorithm>
#include <utility>

#include "gossip/address.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

constexpr Duration kProbeInterval = 1s;
constexpr Duration kAckLimit = 500ms;
constexpr std::size_t kHelpers = 3;
constexpr std::size_t kMaxRelayedPings = 256;
// The protocol versions from which a member answers pings over streams, and sends nacks.
constexpr int kStreamPingVersion = 3;
constexpr int kNackVersion = 4;

int VersionOf(const Member& member) { return member.versions[1]; }

}  // namespace

Prober::Prober(Loop& loop, const Clock& clock, Random& random, Messenger& messenger, Roster& roster,
               OnAnswer on_answer)
    : loop_(loop),
      clock_(clock),
      messenger_(messenger),
      roster_(roster),
      on_answer_(std::move(on_answer)),
      // Start at a random number, so that late answers to the previous process match no probe.
      last_number_(static_cast<std::uint32_t>(random.Next())) {
  timer_ = loop_.After(random.Between(Duration::zero(), kProbeInterval), [this] { Next(); });
}

Endpoint Prober::OwnEndpoint() const {
  const Member& self = roster_.self();
  return {AddressText(self.address), static_cast<std::uint16_t>(self.port)};
}

void Prober::Arm(Duration since_begin, void (Prober::*step)()) {
  const Duration passed = clock_.SteadyNow() - probe_.begun;
  timer_ = loop_.After(since_begin - passed, [this, step] { (this->*step)(); });
}

void Prober::Next() {
  probe_ = {};
  probe_.begun = clock_.SteadyNow();
  const Known* known = messenger_.has_keys() ? roster_.NextToProbe() : nullptr;
  if (known == nullptr) return Arm(kProbeInterval, &Prober::Next);
  probe_.number = ++last_number_;
  probe_.name = known->member.name;
  probe_.endpoint = known->endpoint;
  probe_.incarnation = known->member.incarnation;
  probe_.has_stream = VersionOf(known->member) >= kStreamPingVersion;
  probe_.limit = kProbeInterval * (roster_.slowness() + 1);
  std::vector<std::string> messages{
      Encode(Ping{probe_.number, probe_.name, OwnEndpoint(), roster_.self().name})};
  // Tell a suspect of the suspicion, so that it can refute it at once.
  if (known->member.state == MemberState::kSuspect) {
    messages.push_back(Encode(MessageType::kSuspect,
                              Accusation{probe_.incarnation, probe_.name, roster_.self().name}));
  }
  messenger_.Send(probe_.endpoint, Join(messages));
  Arm(kAckLimit, &Prober::PingIndirectly);
}

void Prober::PingIndirectly() {
  const auto helpers = roster_.Pick(kHelpers, [this](const Known& known) {
    return known.member.state == MemberState::kAlive && known.member.name != probe_.name;
  });
  for (const Known* helper : helpers) {
    const bool nack = VersionOf(helper->member) >= kNackVersion;
    probe_.awaited_nacks += nack ? 1 : 0;
    messenger_.Send(helper->endpoint,
                    Encode(IndirectPing{probe_.number, probe_.endpoint, probe_.name, nack,
                                        OwnEndpoint(), roster_.self().name}));
  }
  if (probe_.has_stream) {
    const std::uint32_t number = probe_.number;
    messenger_.Ask(
        probe_.endpoint, Encode(Ping{number, probe_.name, OwnEndpoint(), roster_.self().name}),
        true, probe_.limit - kAckLimit, [this, number](const Result<std::string>& answer) {
          std::uint32_t answered = 0;
          if (number == probe_.number && answer.ok() &&
              answer->starts_with(CodeOf(MessageType::kAck)) &&
              DecodeAnswer(std::string_view(*answer).substr(1), &answered) && answered == number) {
            probe_.answered_stream = true;
            on_answer_(probe_.endpoint.address, false);
          }
        });
  }
  Arm(probe_.limit, &Prober::FinishProbe);
}

void Prober::FinishProbe() {
  if (probe_.answered_stream) {
    roster_.AddSlowness(-1);
  } else {
    // If the helpers (the members that were asked to ping indirectly) did not answer either, the
    // fault probably lies with this member.
    roster_.AddSlowness(
        probe_.awaited_nacks == 0 ? 1 : std::max(0, probe_.awaited_nacks - probe_.nacks));
    roster_.DoesNotAnswer(probe_.name, probe_.incarnation);
  }
  Next();
}

void Prober::OnAck(std::uint32_t number) {
  if (const auto relayed = relayed_pings_.find(number); relayed != relayed_pings_.end()) {
    messenger_.Send(relayed->second.asker, EncodeAnswer(MessageType::kAck, relayed->second.number));
    relayed_pings_.erase(relayed);
    return;
  }
  if (number != probe_.number || probe_.name.empty() || std::exchange(probe_.answered, true)) {
    return;
  }
  roster_.AddSlowness(-1);
  // Only a quick ack proves that packets get through directly. A later ack may have been relayed by
  // a helper.
  if (clock_.SteadyNow() - probe_.begun < kAckLimit) on_answer_(probe_.endpoint.address, true);
  Arm(kProbeInterval, &Prober::Next);
}

void Prober::OnNack(std::uint32_t number) {
  if (number == probe_.number) ++probe_.nacks;
}

void Prober::OnPing(const Endpoint& from, const Ping& ping) {
  const std::string answer = OnQuestion(ping);
  const bool has_source = !ping.source.address.empty() && ping.source.port != 0;
  if (!answer.empty()) messenger_.Send(has_source ? ping.source : from, answer);
}

std::string Prober::OnQuestion(const Ping& ping) const {
  // The ping may be meant for another member that had this address before.
  if (!ping.node.empty() && ping.node != roster_.self().name) return "";
  return EncodeAnswer(MessageType::kAck, ping.number);
}

void Prober::OnIndirectPing(const Endpoint& from, const IndirectPing& ping) {
  // Ping only known members, so that a request cannot make this member send elsewhere.
  const Known* target = roster_.Find(ping.node);
  if (target == nullptr || target->endpoint != ping.target ||
      relayed_pings_.size() >= kMaxRelayedPings) {
    return;
  }
  const std::uint32_t number = ++last_number_;
  RelayedPing& relayed = relayed_pings_[number];
  const bool has_source = !ping.source.address.empty() && ping.source.port != 0;
  relayed.asker = has_source ? ping.source : from;
  relayed.number = ping.number;
  if (ping.nack) {
    relayed.nack = loop_.After(kAckLimit, [this, asker = relayed.asker, theirs = ping.number] {
      messenger_.Send(asker, EncodeAnswer(MessageType::kNack, theirs));
    });
  }
  relayed.end = loop_.After(kProbeInterval, [this, number] { relayed_pings_.erase(number); });
  messenger_.Send(ping.target, Encode(Ping{number, ping.node, OwnEndpoint(), roster_.self().name}));
}

}  // namespace swarm::gossip
