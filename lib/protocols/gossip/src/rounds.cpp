#include "rounds.h"

#include <algorithm>
#include <utility>

#include "content.h"
#include "messages.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRoundInterval = 200ms;
// Wait briefly before a round, because broadcasts (news) often come in bursts.
constexpr Duration kBatchDelay = 5ms;
constexpr std::size_t kFanout = 3;
constexpr Duration kGossipToDeadFor = 30s;
// The size of a Docker Engine's packets, the overhead of encryption, and the space that remains.
constexpr std::size_t kPacketBytes = 1400;
constexpr std::size_t kSealBytes = 29;
constexpr std::size_t kNewsBytes = kPacketBytes - kSealBytes - kJoinedBytes;
// The space for records in a packet. The message's type takes one byte, and the nested messages
// with their lengths take nine.
constexpr std::size_t kRecordsBytes = kPacketBytes - kSealBytes - 1 - 9;
constexpr std::size_t kRecordOverhead = 6;

}  // namespace

void Rounds::Wake() {
  if (timer_) return;
  const Duration pause = last_ + kRoundInterval - clock_.SteadyNow();
  timer_ = loop_.After(std::max(pause, kBatchDelay), [this] { Round(); });
}

bool Rounds::TellNetwork(const std::string& network, const std::string& key, Broadcasts::Rank rank,
                         std::string event) {
  if (event.size() + kRecordOverhead > kRecordsBytes) return false;
  records_.try_emplace(network, [this] { Wake(); })
      .first->second.Queue(rank, key, std::move(event));
  return true;
}

bool Rounds::IsBehind(const std::string& network) const {
  const auto found = records_.find(network);
  return found != records_.end() &&
         found->second.UnsentExceed(Broadcasts::Rank::kOwn, kRecordsBytes, kRecordOverhead);
}

void Rounds::Round() {
  timer_.reset();
  last_ = clock_.SteadyNow();
  // If there is no member to tell, the rounds stop until the next news, such as a new member.
  bool again = SendNews();
  for (auto& [network, records] : records_) again = SendRecords(network, records) || again;
  if (again) Wake();
}

bool Rounds::SendNews() {
  if (news_.empty()) return false;
  const SteadyTime now = clock_.SteadyNow();
  // Include recently dead members: they may be alive, and can then refute their death.
  const auto receivers = roster_.Pick(kFanout, [now](const Known& known) {
    return known.alive() ||
           (known.member.state == MemberState::kDead && now - known.since <= kGossipToDeadFor);
  });
  for (const Known* known : receivers) {
    const auto messages = news_.Take(kNewsBytes, kJoinBytes, SendsAmong(roster_.size()));
    if (messages.empty()) break;
    messenger_.Send(known->endpoint, Join(messages));
  }
  return !receivers.empty() && !news_.empty();
}

bool Rounds::SendRecords(const std::string& network, Broadcasts& records) {
  if (records.empty()) return false;
  const auto others = tables_.OthersOn(network);
  const std::set<std::string> names(others.begin(), others.end());
  const auto receivers = roster_.Pick(kFanout, [&names](const Known& known) {
    return known.alive() && names.contains(known.member.name);
  });
  if (receivers.empty()) return false;
  const auto events = records.Take(kRecordsBytes, kRecordOverhead, SendsAmong(names.size() + 1));
  if (events.empty()) return false;
  wire::Compound compound;
  for (const std::string& event : events) compound.add_messages()->set_payload(event);
  const std::string packet = EncodePacket(Wrap(wire::COMPOUND, compound));
  for (const Known* known : receivers) messenger_.Send(known->endpoint, packet);
  return !records.empty();
}

}  // namespace swarm::gossip
