#include "election_timing.h"

#include <utility>

#include "swarm/bind.h"

namespace swarm::raft {
namespace {

constexpr Duration kAskLeaderAgainAfter = std::chrono::seconds(1);

}  // namespace

ElectionTiming::ElectionTiming(const MemberOptions& options, Logger log, std::shared_ptr<Loop> loop)
    : ticks_(options), log_(std::move(log)), loop_(std::move(loop)) {}

// A member that its own log does not list yet uses the fast profile. It may lack the entry with the
// group's profile, and the next leader may need its vote soon. It cannot be a candidate before it
// is listed, so the fast timing does no harm in any group.
Profile ElectionTiming::FollowedProfile() const {
  return listed_ ? profile_.profile : Profile::kFast;
}

Timing ElectionTiming::InForce() const {
  return ticks_.Of(leader_foreign_ ? Profile::kCompatible : FollowedProfile(), hurried_);
}

void ElectionTiming::SetListed(bool listed) {
  if (std::exchange(listed_, listed) != listed) UpdateCoreTiming();
}

void ElectionTiming::Control(Raft& core, Transport& transport) {
  core_ = &core;
  transport_ = &transport;
}

void ElectionTiming::UpdateCoreTiming() {
  if (core_ != nullptr) core_->SetTiming(InForce());
}

void ElectionTiming::OnLeader() {
  if (core_->role() == Role::kLeader) {
    leader_foreign_ = false;
    hurried_ = true;
    UpdateCoreTiming();
  }
  CheckLeader();
}

void ElectionTiming::SetProfile(Profile profile, Index since) {
  {
    const std::lock_guard lock(mutex_);
    if (profile == profile_.profile) return;
    profile_ = {profile, since, {}};
  }
  log_.Info("The group's election timing has changed",
            {{"timing", std::string(NameOf(profile))}, {"index", std::to_string(since.value())}});
  UpdateCoreTiming();
  CheckLeader();
}

ProfileStatus ElectionTiming::Status(Index applied) const {
  const std::lock_guard lock(mutex_);
  ProfileStatus status = profile_;
  status.applied = applied;
  return status;
}

void ElectionTiming::Hurry(bool hurry, Index since) {
  loop_->Post([this, hurry, since] {
    if (profile_.since != since || hurried_ == hurry) return;
    hurried_ = hurry;
    UpdateCoreTiming();
  });
}

// Asks the leader whether it is a foreign manager. That is possible even under the fast profile, if
// foreign managers took the group over or somebody changed the cluster's timing label.
void ElectionTiming::CheckLeader() {
  next_check_.reset();
  if (core_ == nullptr || FollowedProfile() != Profile::kFast) return;
  const RaftId leader = core_->leader();
  if (leader == kNobody || leader == core_->id()) return;
  // The answer may come after this object is gone.
  const std::weak_ptr<Loop> loop = loop_;
  transport_->AskTiming(leader, Bind(loop, loop, [this, leader](const TimingAnswer& answer) {
                          OnAnswer(leader, answer.make);
                        }));
}

void ElectionTiming::OnAnswer(RaftId leader, Make make) {
  if (core_->leader() != leader) return;
  if (make == Make::kSilent) {
    next_check_ = loop_->After(kAskLeaderAgainAfter, [this] { CheckLeader(); });
    return;
  }
  const bool foreign = make == Make::kForeign;
  if (std::exchange(leader_foreign_, foreign) == foreign) return;
  if (foreign) log_.Info("The leader runs SwarmKit, so it gets a longer election timeout", {});
  UpdateCoreTiming();
}

}  // namespace swarm::raft
