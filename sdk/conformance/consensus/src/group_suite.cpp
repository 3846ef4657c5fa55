// Tests that a member confirms its leadership only while it really leads the group, and that a
// removed member learns of its removal.
#include <algorithm>
#include <vector>

#include "conformance/consensus_group_suite.h"
#include "swarm/store_errors.h"

namespace swarm::conformance {

// A consensus for a single manager has no group, and so does not instantiate this suite.
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(ConsensusGroupSuite);

std::size_t ConsensusGroupSuite::Leader() {
  EXPECT_TRUE(group_->RunUntil([this] { return group_->Leader().has_value(); }));
  return group_->Leader().value_or(0);
}

Status ConsensusGroupSuite::Confirm(std::size_t at) {
  auto outcome = std::make_shared<std::optional<Status>>();
  group_->member(at).ConfirmLeadership([outcome](Status status) { *outcome = std::move(status); });
  if (!group_->RunUntil([&outcome] { return outcome->has_value(); })) {
    return {Code::kDeadlineExceeded, "ConfirmLeadership never answered"};
  }
  return **outcome;
}

namespace {

TEST_P(ConsensusGroupSuite, OnlyTheLeaderIsConfirmed) {
  const std::size_t leader = Leader();
  for (std::size_t at = 0; at < kMembers; ++at) {
    const Status outcome = Confirm(at);
    if (at == leader) {
      EXPECT_EQ(outcome, Status::Ok());
    } else {
      EXPECT_TRUE(store_errors::Is(outcome, store_errors::kLostLeader)) << outcome;
    }
  }
}

// The old leader believes that it still leads, while the others elect a new leader and change the
// store.
TEST_P(ConsensusGroupSuite, ALeaderThatWasCutOffIsNotConfirmed) {
  const std::size_t old = Leader();
  group_->CutOff(old);
  EXPECT_TRUE(store_errors::Is(Confirm(old), store_errors::kLostLeader));
  ASSERT_TRUE(group_->RunUntil([&] { return group_->Leader().value_or(old) != old; }));
  EXPECT_EQ(Confirm(*group_->Leader()), Status::Ok());
  EXPECT_TRUE(store_errors::Is(Confirm(old), store_errors::kLostLeader));
}

TEST_P(ConsensusGroupSuite, ARemovedMemberHearsThatItIsOut) {
  Consensus& leader = group_->member(Leader());
  Consensus& removed = group_->member((Leader() + 1) % kMembers);
  EXPECT_TRUE(leader.CanGrow());
  const std::vector<Member> before = removed.Members();
  const auto self = std::ranges::find_if(before, &Member::self);
  ASSERT_NE(self, before.end());
  auto told = std::make_shared<bool>(false);
  auto outcome = std::make_shared<std::optional<Status>>();
  removed.WatchRemoval([told] { *told = true; });
  ASSERT_TRUE(leader.CanRemoveMember(self->raft_id));
  leader.RemoveMember(self->raft_id, [outcome](Status status) { *outcome = std::move(status); });
  ASSERT_TRUE(group_->RunUntil([&] { return outcome->has_value() && *told; }));
  EXPECT_EQ(**outcome, Status::Ok());
  EXPECT_EQ(leader.Members().size(), kMembers - 1);
  EXPECT_FALSE(leader.CanRemoveMember(self->raft_id));
}

}  // namespace
}  // namespace swarm::conformance
