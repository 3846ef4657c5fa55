#include "finder.h"

#include <algorithm>
#include <utility>

#include "gossip/address.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

constexpr Duration kForgetLostAfter = 24h;
// The pause between attempts to reach a lost member is the time since its loss, divided by this
// number. The pause stays between kLostPause and kLongLostPause.
constexpr int kAbsenceDivisor = 10;
constexpr Duration kLostPause = 1s;
constexpr Duration kLongLostPause = 30s;

// The pauses between attempts while this member is alone.
constexpr Duration kAlonePause = 1s;
constexpr Duration kLongAlonePause = 10s;
constexpr std::size_t kQuickAttemptsWhileAlone = 30;
// The pause if this member has peers, but none at the given addresses. The cluster may be split.
constexpr Duration kSplitClusterPause = 60s;

}  // namespace

void Finder::Meet(std::vector<std::string> addresses) {
  const std::string own = AddressText(roster_.self().address);
  std::erase(addresses, own);
  addresses_ = std::move(addresses);
  attempts_ = 0;
  next_ = {};
}

void Finder::OnGone(const Known& known) {
  const SteadyTime now = clock_.SteadyNow();
  lost_.erase(known.member.name);
  if (known.member.state == MemberState::kLeft) return;
  lost_[known.member.name] = {known.endpoint, known.member.meta, now, now + kLostPause};
}

std::vector<std::string> Finder::TakeReplaced(const Known& known) {
  std::vector<std::string> out;
  std::erase_if(lost_, [&](const auto& lost) {
    if (lost.second.endpoint != known.endpoint) return false;
    out.push_back(lost.first);
    return true;
  });
  return out;
}

void Finder::Look() {
  TryLostMember();
  TryGivenAddress();
}

void Finder::TryLostMember() {
  const SteadyTime now = clock_.SteadyNow();
  std::vector<Lost*> due;
  std::erase_if(lost_,
                [now](const auto& lost) { return now - lost.second.since > kForgetLostAfter; });
  for (auto& [name, lost] : lost_) {
    if (lost.next <= now) due.push_back(&lost);
  }
  if (due.empty()) return;
  Lost& lost = *due[random_.Below(due.size())];
  lost.next = now + std::clamp((now - lost.since) / kAbsenceDivisor, kLostPause, kLongLostPause);
  Try(lost.endpoint, true);
}

void Finder::TryGivenAddress() {
  const SteadyTime now = clock_.SteadyNow();
  if (addresses_.empty() || now < next_) return;
  bool alone = true;
  for (const auto& known : roster_.others()) {
    if (!known->alive()) continue;
    alone = false;
    const auto& address = known->endpoint.address;
    if (std::find(addresses_.begin(), addresses_.end(), address) != addresses_.end()) return;
  }
  const std::string& address = addresses_[attempts_ % addresses_.size()];
  next_ = now + (!alone                                 ? kSplitClusterPause
                 : attempts_ < kQuickAttemptsWhileAlone ? kAlonePause
                                                        : kLongAlonePause);
  ++attempts_;
  Try({address, static_cast<std::uint16_t>(roster_.self().port)}, true);
}

void Finder::Try(const Endpoint& endpoint, bool may_repeat) {
  const std::uint64_t refutations = roster_.refutations();
  states_.Exchange(endpoint, true, Extent::kAll,
                   [this, endpoint, may_repeat, refutations](const Result<std::string>& name) {
                     if (!name.ok() || !may_repeat) return;
                     // Exchange the state once more if either side considered the other dead.
                     const bool met = name->empty() || roster_.FindAlive(*name) != nullptr;
                     if (!met || refutations != roster_.refutations()) Try(endpoint, false);
                   });
}

}  // namespace swarm::gossip
