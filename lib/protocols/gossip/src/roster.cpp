#include "roster.h"

#include <algorithm>
#include <utility>

#include "gossip/address.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

// Far more than any cluster has.
constexpr std::size_t kMaxKnownMembers = 20'000;
constexpr std::size_t kLongestName = 256;
constexpr std::size_t kLongestMeta = 512;
constexpr std::size_t kVersionBytes = 6;
constexpr int kMaxSlowness = 7;
// How long a dead member stays in the list. Meanwhile it still gets broadcasts, so that it can
// refute its death.
constexpr Duration kAnnounceDeathFor = 30s;

bool IsValidMember(const Member& member) {
  if (member.name.empty() || member.name.size() > kLongestName || member.name.contains('/') ||
      member.meta.size() > kLongestMeta) {
    return false;
  }
  // `versions` begins with the oldest and the newest protocol version that the member speaks.
  const std::string& versions = member.versions;
  return versions.size() == kVersionBytes && versions[0] != 0 && versions[1] != 0 &&
         versions[0] <= versions[1] && member.port != 0 && !AddressText(member.address).empty();
}

Endpoint EndpointOf(const Member& member) {
  return {AddressText(member.address), static_cast<std::uint16_t>(member.port)};
}

}  // namespace

Roster::Roster(Loop& loop, const Clock& clock, Random& random, Logger log, Broadcasts& news,
               Member self, Watcher& watcher)
    : loop_(loop),
      clock_(clock),
      random_(random),
      log_(std::move(log)),
      news_(news),
      watcher_(watcher),
      self_(std::move(self)) {}

const Known* Roster::Find(const std::string& name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second.get();
}
Known* Roster::Get(const std::string& name) { return const_cast<Known*>(Find(name)); }
const Known* Roster::FindAlive(const std::string& name) const {
  const Known* known = Find(name);
  return known != nullptr && known->alive() ? known : nullptr;
}

std::vector<Member> Roster::All() const {
  std::vector<Member> out{self_};
  out.reserve(size());
  for (const auto& known : others_) out.push_back(known->member);
  return out;
}

std::vector<const Known*> Roster::Pick(std::size_t count,
                                       const std::function<bool(const Known&)>& fits) {
  std::vector<const Known*> out;
  for (const auto& known : others_) {
    if (fits(*known)) out.push_back(known.get());
  }
  for (std::size_t i = 0; i < std::min(count, out.size()); ++i) {
    std::swap(out[i], out[i + random_.Below(out.size() - i)]);
  }
  out.resize(std::min(count, out.size()));
  return out;
}

const Known* Roster::NextToProbe() {
  while (!probe_first_.empty()) {
    const Known* known = FindAlive(probe_first_.back());
    probe_first_.pop_back();
    if (known != nullptr) return known;
  }
  for (int rounds = 0; rounds < 2; ++rounds) {
    while (next_ < others_.size()) {
      const Known* known = others_[next_++].get();
      if (known->alive()) return known;
    }
    ForgetDeadMembers();
    for (std::size_t i = others_.size(); i > 1; --i) {
      std::swap(others_[i - 1], others_[random_.Below(i)]);
    }
    next_ = 0;
  }
  return nullptr;
}

void Roster::ForgetDeadMembers() {
  const SteadyTime now = clock_.SteadyNow();
  std::erase_if(others_, [&](const std::shared_ptr<Known>& known) {
    if (known->alive() || now - known->since <= kAnnounceDeathFor) return false;
    by_name_.erase(known->member.name);
    return true;
  });
}

void Roster::AddSlowness(int change) {
  slowness_ = std::clamp(slowness_ + change, 0, kMaxSlowness);
}

void Roster::Announce(const std::string& name, std::string message) {
  news_.Queue(Broadcasts::Rank::kMembers, "member:" + name, std::move(message));
}

void Roster::SetState(Known& known, MemberState state) {
  known.member.state = state;
  known.since = clock_.SteadyNow();
}

Known* Roster::Add(Member member) {
  if (by_name_.size() >= kMaxKnownMembers) return nullptr;
  auto known = std::make_shared<Known>();
  known->endpoint = EndpointOf(member);
  known->member = std::move(member);
  known->member.state = MemberState::kDead;
  by_name_.emplace(known->member.name, known);
  // Insert at a random place, so that a new member does not wait a whole round for its probe.
  others_.push_back(known);
  std::swap(others_.back(), others_[random_.Below(others_.size())]);
  return known.get();
}

void Roster::Alive(Member member) {
  if (!IsValidMember(member)) return;
  member.address = AddressBytes(AddressText(member.address));
  if (member.name == self_.name) return AliveSelf(member);
  // Ignore an earlier member that had this member's address.
  if (member.address == self_.address && member.port == self_.port) return;
  Known* known = Get(member.name);
  const bool moved = known != nullptr && known->endpoint != EndpointOf(member);
  if (moved && known->member.state != MemberState::kLeft) {
    log_.Debug("a member cannot change its address", {{"member", member.name}});
    return;
  }
  if (known != nullptr && !moved && member.incarnation <= known->member.incarnation) return;
  if (known == nullptr) known = Add(member);
  if (known == nullptr) return;
  const bool was_alive = known->alive();
  const bool changed =
      known->member.meta != member.meta || known->member.state == MemberState::kSuspect;
  known->suspicion.reset();
  known->leaving = false;
  known->endpoint = EndpointOf(member);
  known->member = std::move(member);
  known->member.state = MemberState::kAlive;
  Announce(known->member.name, EncodeAlive(known->member));
  if (was_alive) {
    if (changed) watcher_.OnChanged(*known);
    return;
  }
  known->since = clock_.SteadyNow();
  // If two names share an address, one of them is out of date. Probe both next, to find out which.
  const bool alone = ++alive_at_[known->endpoint] == 1;
  for (const auto& other : others_) {
    if (alone) break;
    if (other.get() == known || !other->alive() || other->endpoint != known->endpoint) continue;
    probe_first_.push_back(known->member.name);
    probe_first_.push_back(other->member.name);
  }
  watcher_.OnAlive(*known);
}

void Roster::AliveSelf(const Member& member) {
  if (leaving_ || member.incarnation < self_.incarnation) return;
  if (member.address != self_.address || member.port != self_.port) {
    log_.Debug("another member has the same name as this node",
               {{"address", AddressText(member.address)}});
    return;
  }
  const bool same = member.incarnation == self_.incarnation && member.meta == self_.meta &&
                    member.versions == self_.versions;
  if (!same) Refute(member.incarnation, false);
}

void Roster::Refute(std::uint32_t incarnation, bool dead) {
  if (leaving_ || incarnation < self_.incarnation) return;
  self_.incarnation = incarnation + 1;
  ++refutations_;
  AddSlowness(1);
  Announce(self_.name, EncodeAlive(self_));
  if (dead) watcher_.OnRevived();
}

void Roster::Suspect(const Accusation& accusation) {
  if (accusation.node == self_.name) return Refute(accusation.incarnation, false);
  Known* known = Get(accusation.node);
  if (known == nullptr || accusation.incarnation < known->member.incarnation) return;
  if (known->suspicion) {
    if (known->suspicion->Confirm(accusation.from)) {
      Announce(accusation.node, Encode(MessageType::kSuspect, accusation));
    }
    return;
  }
  if (known->member.state != MemberState::kAlive) return;
  Announce(accusation.node, Encode(MessageType::kSuspect, accusation));
  SetState(*known, MemberState::kSuspect);
  known->member.incarnation = accusation.incarnation;
  known->suspicion = std::make_unique<Suspicion>(
      loop_, clock_, size(), accusation.from, [this, name = accusation.node] {
        if (const Known* suspect = Find(name))
          Dead({suspect->member.incarnation, name, self_.name});
      });
  watcher_.OnChanged(*known);
}

void Roster::Dead(const Accusation& accusation) {
  if (accusation.node == self_.name) return Refute(accusation.incarnation, true);
  Known* known = Get(accusation.node);
  if (known == nullptr || accusation.incarnation < known->member.incarnation) return;
  if (!known->alive()) return;
  Announce(accusation.node, Encode(MessageType::kDead, accusation));
  const bool left = known->leaving || accusation.from == accusation.node || IsReplaced(*known);
  End(*known, accusation.incarnation, left ? MemberState::kLeft : MemberState::kDead);
}

void Roster::End(Known& known, std::uint32_t incarnation, MemberState state) {
  // Keep the suspicion alive until this returns, because its timer may be the caller.
  const auto suspicion = std::exchange(known.suspicion, nullptr);
  if (--alive_at_[known.endpoint] == 0) alive_at_.erase(known.endpoint);
  SetState(known, state);
  known.member.incarnation = incarnation;
  watcher_.OnGone(known);
}

bool Roster::IsReplaced(const Known& known) const {
  const auto there = alive_at_.find(known.endpoint);
  if (there == alive_at_.end() || there->second < 2) return false;
  return std::any_of(others_.begin(), others_.end(), [&](const std::shared_ptr<Known>& other) {
    return other.get() != &known && other->alive() && other->endpoint == known.endpoint;
  });
}

void Roster::DoesNotAnswer(const std::string& name, std::uint32_t incarnation) {
  Known* known = Get(name);
  // If another member has taken over the probed member's address, skip the suspicion: the probed
  // member is gone.
  if (known != nullptr && known->alive() && IsReplaced(*known)) {
    return End(*known, known->member.incarnation, MemberState::kLeft);
  }
  Suspect({incarnation, name, self_.name});
}

void Roster::Leaving(const std::string& name) {
  if (Known* known = Get(name)) known->leaving = true;
}

void Roster::Merge(const std::vector<Member>& members) {
  for (const Member& member : members) {
    if (member.state == MemberState::kAlive) {
      Alive(member);
    } else if (member.state == MemberState::kLeft) {
      Dead({member.incarnation, member.name, member.name});
    } else if (member.state == MemberState::kDead && member.name == self_.name) {
      Dead({member.incarnation, member.name, ""});
    } else {
      // Only suspect the member: perhaps just the sender cannot reach it, and it can refute that.
      Suspect({member.incarnation, member.name, self_.name});
    }
  }
}

void Roster::Leave() {
  leaving_ = true;
  Announce(self_.name,
           Encode(MessageType::kDead, Accusation{self_.incarnation, self_.name, self_.name}));
}

}  // namespace swarm::gossip
