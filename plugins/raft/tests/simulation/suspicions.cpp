// Members that suspect that their leader is dead. Under faults, a suspicion by any member must
// break no safety guarantee. Without faults, a minority deposes no leader, and a dead leader is
// replaced before any clock ticks.
#include <cstddef>
#include <utility>
#include <vector>

#include "simulation.h"

namespace swarm::raft::testing {

void Simulation::StepSuspicion() {
  for (const auto& member : members_) {
    if (!member->up() || !member->raft().timing().pre_vote) continue;
    const SimMember* leader = Find(member->raft().leader());
    if (leader == nullptr || leader == member.get()) continue;
    if (!dice_.Percent(leader->up() ? 5 : 70)) continue;
    ++(leader->up() ? counters_.false_suspicions : counters_.true_suspicions);
    member->SuspectLeader();
  }
}

void Simulation::SuspectInPeace() {
  if (Violated() || !stuck_.empty()) return;
  SimMember& leader = *Leader();
  const MemberSet voters = leader.raft().configuration().voters.All();
  if (!voters.Contains(leader.id())) return;
  std::vector<SimMember*> followers;
  for (const auto& member : members_) {
    if (!member->up()) continue;
    if (!voters.Contains(member->id())) {
      member->Crash();  // swarmd ignores the messages of a removed member
    } else if (!member->raft().timing().pre_vote) {
      return;
    } else if (member.get() != &leader) {
      followers.push_back(member.get());
      std::swap(followers.back(), followers[dice_.Below(followers.size())]);
    }
  }
  if (followers.size() < 2) return;
  HealRound();
  SuspectFalsely(leader, followers);
  if (!Violated()) SuspectRightly(leader, followers);
}

// The largest possible minority suspects a live leader.
void Simulation::SuspectFalsely(const SimMember& leader, const std::vector<SimMember*>& followers) {
  const Term term = leader.raft().term();
  for (std::size_t i = 0; i < (followers.size() + 1) / 2; ++i) followers[i]->SuspectLeader();
  Settle();
  HealRound();
  for (const SimMember* follower : followers) {
    if (follower->raft().leader() != leader.id() || follower->raft().term() != term)
      return oracle_.Violated("the suspicion of a minority has deposed a leader");
  }
  ++counters_.leaders_kept_despite_suspicion;
}

// The leader's last entry reaches only some followers. Then they notice its crash, in any order.
void Simulation::SuspectRightly(SimMember& leader, const std::vector<SimMember*>& followers) {
  const Term term = leader.raft().term();
  leader.Propose(MakePayload("before the crash"));
  leader.TakeWork();
  leader.Crash();
  std::erase_if(network_, [this](const Message&) { return dice_.Percent(50); });
  Settle();
  for (SimMember* follower : followers) {
    follower->SuspectLeader();
    for (std::uint64_t steps = dice_.Below(12); steps > 0; --steps) {
      StepMember(*followers[dice_.Below(followers.size())]);
      StepNetwork();
    }
  }
  Settle();
  if (Leader() != nullptr) {
    ++counters_.elections_without_a_tick;
    return;
  }
  // Among four or more, two candidates can pass the pre-vote without hearing of each other.
  std::size_t candidates = 0;
  for (const SimMember* follower : followers) {
    if (follower->raft().term() > term && follower->raft().vote() == follower->id()) ++candidates;
  }
  if (followers.size() < 4 || candidates < 2)
    Stuck("all suspect a dead leader, but they elect nobody");
}

}  // namespace swarm::raft::testing
