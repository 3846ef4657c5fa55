#include "member_view.h"

#include <algorithm>
#include <utility>

namespace swarm::etcd {
namespace {

std::shared_ptr<Gauge> GaugeOfMembers(Metrics& metrics, const char* state) {
  return metrics.GetGauge({"swarm_raft_members",
                           "Managers, and whether they have a lease in etcd",
                           {{"state", state}}});
}

}  // namespace

MemberView::MemberView(const Clock& clock, Metrics& metrics)
    : clock_(clock),
      reachable_(GaugeOfMembers(metrics, "reachable")),
      unreachable_(GaugeOfMembers(metrics, "unreachable")),
      leaderless_since_(clock.SteadyNow()) {}

void MemberView::Set(std::vector<Member> members, Status availability) {
  const SteadyTime now = clock_.SteadyNow();
  const std::lock_guard lock(mutex_);
  members_ = std::move(members);
  availability_ = std::move(availability);
  std::map<RaftId, SteadyTime> since;
  for (const Member& member : members_) {
    if (member.reachable) continue;
    since[member.raft_id] = unreachable_since_.try_emplace(member.raft_id, now).first->second;
  }
  unreachable_since_ = std::move(since);
  if (std::ranges::any_of(members_, &Member::leader)) {
    leaderless_since_.reset();
  } else if (!leaderless_since_) {
    leaderless_since_ = now;
  }
  reachable_->Set(static_cast<double>(members_.size() - unreachable_since_.size()));
  unreachable_->Set(static_cast<double>(unreachable_since_.size()));
}

std::vector<Member> MemberView::Members() const {
  const std::lock_guard lock(mutex_);
  std::vector<Member> members = members_;
  for (Member& member : members) {
    if (member.reachable) continue;
    member.unreachable_ms = MillisecondsSince(unreachable_since_.at(member.raft_id));
  }
  return members;
}

LeaderInfo MemberView::Leader() const {
  const std::lock_guard lock(mutex_);
  if (leaderless_since_) return {false, "", "", MillisecondsSince(*leaderless_since_)};
  const Member& leader = *std::ranges::find_if(members_, &Member::leader);
  return {leader.self, leader.node_id, leader.address, 0};
}

Status MemberView::Availability() const {
  const std::lock_guard lock(mutex_);
  return availability_;
}

bool MemberView::HasSuccessor(RaftId id) const {
  const std::lock_guard lock(mutex_);
  return std::ranges::find(members_, id, &Member::raft_id) != members_.end() &&
         std::ranges::any_of(members_, [id](const Member& member) {
           return member.raft_id != id && member.reachable;
         });
}

std::int64_t MemberView::MillisecondsSince(SteadyTime time) const {
  return (clock_.SteadyNow() - time) / std::chrono::milliseconds(1);
}

}  // namespace swarm::etcd
