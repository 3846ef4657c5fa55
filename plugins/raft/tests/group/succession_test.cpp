// A foreign member, such as a Docker Engine, leads only while no other member can.
#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>

#include "group_rig.h"

namespace swarm::raft::testing {
namespace {

using std::chrono_literals::operator""h;
using std::chrono_literals::operator""min;
using std::chrono_literals::operator""s;
using std::chrono_literals::operator""ms;

constexpr std::uint64_t kSeeds = 3;

class SuccessionTest : public ::testing::Test {
 protected:
  // Member 0 founds the group, and leads it until somebody is willing.
  void Make(int members, const std::set<int>& foreign, std::uint64_t seed = 1) {
    TearDown();
    foreign_ = foreign;
    rig_ = std::make_unique<GroupRig>(seed, members, GroupRig::Settings{.foreign = foreign});
    SetAllWilling(false);
    ASSERT_TRUE(rig_->Form() && rig_->CommitOne() && rig_->Agree());
    Pass(4s);
    ASSERT_EQ(rig_->Leader(), 0);
  }
  void TearDown() override {
    if (rig_) {
      EXPECT_EQ(rig_->Check(), "");
    }
  }
  void SetAllWilling(bool willing) {
    for (int at = 0; at < rig_->size(); ++at) rig_->SetWilling(at, willing);
  }
  void Pass(Duration time) {
    rig_->RunUntil([] { return false; }, time);
  }
  bool OursLeads() const { return rig_->Leader() >= 0 && !foreign_.contains(rig_->Leader()); }
  bool OursLeadsWithin(Duration limit) {
    return rig_->RunUntil([this] { return OursLeads(); }, limit);
  }
  bool Keeps(int leader, Duration time) {
    return !rig_->RunUntil([&] { return rig_->Leader() != leader; }, time);
  }
  void Cut(int one, int other) { rig_->net().Partition(rig_->machine(one), rig_->machine(other)); }

  std::set<int> foreign_;
  std::unique_ptr<GroupRig> rig_;
};

TEST_F(SuccessionTest, OneMemberTakesOverFromAForeignLeaderUnderLoad) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Make(5, {0, 1}, seed);
    const int elections = rig_->elections();
    SetAllWilling(true);
    for (int step = 0; step < 50 && !OursLeads(); ++step) {
      if (rig_->Leader() >= 0) rig_->Propose(rig_->Leader(), 2);
      Pass(20ms);
    }
    ASSERT_TRUE(OursLeads()) << "seed " << seed;
    EXPECT_TRUE(Keeps(rig_->Leader(), 30s));
    EXPECT_EQ(rig_->elections(), elections + 1);
  }
}

TEST_F(SuccessionTest, AMemberTakesOverAsSoonAsItHasJoined) {
  foreign_ = {0};
  rig_ = std::make_unique<GroupRig>(1, 2, GroupRig::Settings{.foreign = foreign_});
  ASSERT_TRUE(rig_->Form());
  EXPECT_TRUE(OursLeadsWithin(2s));
}

TEST_F(SuccessionTest, OnlyAWillingMemberTakesOver) {
  for (const int willing : {1, 2}) {
    Make(3, {0});
    ASSERT_TRUE(Keeps(0, 30s));
    rig_->SetWilling(willing, true);
    ASSERT_TRUE(OursLeadsWithin(3s));
    EXPECT_EQ(rig_->Leader(), willing);
  }
}

TEST_F(SuccessionTest, AMemberWithASickDiskWaitsUntilItIsHealthy) {
  for (const Duration delay : {Duration(1500ms), Duration(1h)}) {
    Make(3, {0, 1});
    rig_->SetDiskDelay(2, delay);
    for (int round = 0; round < 10; ++round) {
      rig_->SetWilling(2, round >= 4);
      rig_->Propose(0, 1);
      ASSERT_TRUE(Keeps(0, 4s));
    }
    EXPECT_TRUE(rig_->state(0).refusals().empty());
    rig_->SetDiskDelay(2, {});
    EXPECT_TRUE(OursLeadsWithin(65s));
  }
}

TEST_F(SuccessionTest, AMemberThatReachesNoMajorityDoesNotAsk) {
  Make(5, {0, 1, 2, 3});
  for (const int other : {1, 2, 3}) Cut(4, other);
  Pass(6s);
  SetAllWilling(true);
  EXPECT_TRUE(Keeps(0, 1min));
  rig_->net().HealAll();
  EXPECT_TRUE(OursLeadsWithin(10s));
}

// As a manager does that gives the leadership up again and again, for a reason that it cannot see
// as a follower.
TEST_F(SuccessionTest, RepeatedRequestsBecomeRare) {
  Make(2, {0});
  SetAllWilling(true);
  const SteadyTime end = rig_->simulation().Now() + 4min;
  int takeovers = 0;
  while (OursLeadsWithin(end - rig_->simulation().Now())) {
    ++takeovers;
    ASSERT_EQ(rig_->raft(1).TransferLeadership(), Status::Ok());
    ASSERT_TRUE(rig_->RunUntil([this] { return rig_->Leader() == 0; }, 1s));
  }
  EXPECT_EQ(takeovers, 4) << "after 0, 20, 60 and 140 seconds";
}

TEST_F(SuccessionTest, ADeadLeaderIsSucceededByOursAndNoForeignMemberLeadsMeanwhile) {
  const std::pair<int, std::set<int>> groups[] = {{3, {2}}, {5, {4}}, {5, {3, 4}}, {5, {2, 3, 4}}};
  Duration longest{};
  std::uint64_t seed = 0;
  for (const auto& [members, foreign] : groups) {
    Make(members, foreign, ++seed);
    SetAllWilling(true);
    for (int round = 0; round < 6; ++round) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", round " + std::to_string(round));
      const int leader = rig_->Leader();
      const int elections = rig_->elections();
      // In odd rounds the machine goes dark, so nobody's connection is refused.
      for (int other = 0; other < members && round % 2 == 1; ++other) Cut(leader, other);
      rig_->Crash(leader);
      const SteadyTime killed = rig_->simulation().Now();
      ASSERT_TRUE(OursLeadsWithin(5s));
      longest = std::max(longest, rig_->simulation().Now() - killed);
      rig_->net().HealAll();
      rig_->Start(leader);
      ASSERT_TRUE(rig_->CommitOne() && rig_->Agree());
      Pass(4s + round * 170ms);
      ASSERT_EQ(rig_->elections(), elections + 1);
    }
  }
  std::cout << "longest time without a leader: " << longest / 1ms << " ms\n";
}

TEST_F(SuccessionTest, AForeignMemberLeadsBrieflyIfOnlyItHasTheLastEntry) {
  Make(3, {2});
  SetAllWilling(true);
  Cut(0, 1);
  ASSERT_TRUE(rig_->CommitOne());
  rig_->Crash(0);
  ASSERT_TRUE(rig_->AwaitLeader());
  EXPECT_EQ(rig_->Leader(), 2);
  EXPECT_TRUE(OursLeadsWithin(2s));
  EXPECT_TRUE(rig_->Agree());
}

TEST_F(SuccessionTest, OursIsElectedWhenAllStartAtOnce) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Make(3, {0, 1}, seed);
    SetAllWilling(true);
    for (const int at : {0, 1, 2}) rig_->Crash(at);
    for (const int at : {2, 1, 0}) rig_->Start(at);
    ASSERT_TRUE(rig_->AwaitLeader());
    EXPECT_EQ(rig_->Leader(), 2) << "seed " << seed;
  }
}

TEST_F(SuccessionTest, ALeaderThatStopsHandsOverToOursEvenIfAForeignMemberIsAhead) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Make(3, {1}, seed);
    rig_->SetDiskDelay(2, 100ms);
    ASSERT_TRUE(rig_->CommitOne());
    rig_->Stop(0);
    ASSERT_TRUE(rig_->AwaitLeader());
    EXPECT_EQ(rig_->Leader(), 2) << "seed " << seed;
  }
}

TEST_F(SuccessionTest, ALeaderDoesNotHandOverToOursThatLagsFarBehind) {
  Make(3, {1});
  rig_->SetDiskDelay(2, 1h);
  ASSERT_TRUE(rig_->CommitOne());
  Pass(1s);
  ASSERT_EQ(rig_->raft(0).TransferLeadership(), Status::Ok());
  EXPECT_TRUE(rig_->RunUntil([this] { return rig_->Leader() == 1; }, 1s));
}

TEST_F(SuccessionTest, AMemberThatStartsWithoutHearingTheLeaderDeposesNobody) {
  Make(3, {2});
  SetAllWilling(true);
  rig_->Crash(1);
  Cut(0, 1);
  rig_->Start(1);
  ASSERT_TRUE(Keeps(0, 8s));
  rig_->net().HealAll();
  EXPECT_TRUE(Keeps(0, 1s));
}

TEST_F(SuccessionTest, AMemberThatReturnsFromAShortOutageDeposesNobody) {
  for (const Duration outage : {4100ms, 5300ms, 7700ms}) {
    Make(3, {2});
    SetAllWilling(true);
    for (const int other : {0, 2}) Cut(1, other);
    ASSERT_TRUE(Keeps(0, outage));
    rig_->net().HealAll();
    EXPECT_TRUE(Keeps(0, 30s)) << outage / 1ms << " ms";
  }
}

// The foreign member cannot tell that it still hears the leader, so the leadership may move once.
TEST_F(SuccessionTest, ABrokenLinkBetweenOursChangesTheLeaderOnceAtMost) {
  for (const bool busy : {false, true}) {
    Make(3, {2});
    SetAllWilling(true);
    const int elections = rig_->elections();
    Cut(0, 1);
    if (busy) {
      ASSERT_TRUE(rig_->CommitOne());
    }
    Pass(6s);
    ASSERT_TRUE(OursLeads());
    EXPECT_TRUE(Keeps(rig_->Leader(), 1min));
    EXPECT_LE(rig_->elections(), elections + (busy ? 0 : 1));
  }
}

}  // namespace
}  // namespace swarm::raft::testing
