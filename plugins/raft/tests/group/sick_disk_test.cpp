// Groups whose disks hang or are slow.
#include <gtest/gtest.h>

#include "group_rig.h"

namespace swarm::raft::testing {
namespace {

using std::chrono_literals::operator""h;
using std::chrono_literals::operator""s;
using std::chrono_literals::operator""ms;

TEST(SickDiskTest, ALeaderWhoseDiskHangsHandsOverAndCatchesUpLater) {
  for (const bool foreign : {false, true}) {
    GroupRig rig(1, 3);
    rig.SetForeign(1, foreign);
    ASSERT_TRUE(rig.Form() && rig.CommitOne());
    rig.SetDiskDelay(0, 1h);
    rig.Propose(0, 1);
    ASSERT_TRUE(rig.RunUntil([&] { return rig.Leader() > 0; }, 4s));
    const int new_leader = rig.Leader();
    EXPECT_FALSE(rig.RunUntil([&] { return rig.Leader() != new_leader; }, 70s));
    ASSERT_TRUE(rig.CommitOne());
    EXPECT_TRUE(rig.Has(0, conditions::kDiskStalled));
    EXPECT_FALSE(rig.Has(new_leader, conditions::kDiskStalled));
    rig.SetDiskDelay(0, {});
    EXPECT_TRUE(rig.Agree());
    EXPECT_TRUE(rig.RunUntil([&] { return !rig.Has(0, conditions::kDiskStalled); }, 2s));
    EXPECT_EQ(rig.Check(), "");
  }
}

TEST(SickDiskTest, ALeaderWithAHungDiskStaysIfTheMajorityNeedsIt) {
  for (const int members : {1, 2}) {
    GroupRig rig(1, members);
    ASSERT_TRUE(rig.Form());
    rig.SetDiskDelay(0, 1h);
    rig.Propose(0, 1);
    EXPECT_FALSE(rig.RunUntil([&] { return rig.Leader() != 0; }, 20s));
    EXPECT_TRUE(rig.Has(0, conditions::kDiskStalled));
    rig.SetDiskDelay(0, {});
    EXPECT_TRUE(rig.CommitOne());
    EXPECT_EQ(rig.elections(), 1);
  }
}

TEST(SickDiskTest, EquallySlowDisksKeepTheirLeader) {
  GroupRig rig(1, 3);
  ASSERT_TRUE(rig.Form());
  for (int at = 0; at < 3; ++at) rig.SetDiskDelay(at, 8s - at * 700ms);
  for (int i = 0; i < 60; ++i) {
    rig.Propose(0, 1);
    ASSERT_FALSE(rig.RunUntil([&] { return rig.Leader() != 0; }, 1s));
    EXPECT_FALSE(i > 10 && rig.Has(0, conditions::kDiskStalled));
  }
  EXPECT_GT(rig.acknowledged(), 40U);
  EXPECT_TRUE(rig.Has(1, conditions::kDiskSlow));
  rig.SetDiskDelay(1, {});
  EXPECT_TRUE(rig.RunUntil([&] { return !rig.Has(1, conditions::kDiskSlow); }, 62s));
}

TEST(SickDiskTest, MembersWithSlowDisksStillElectALeader) {
  const std::pair<Duration, Duration> delays[] = {
      {2500ms, 2500ms}, {0s, 2500ms}, {2s, 5s}, {10s, 10s}};
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    GroupRig rig(seed, 3);
    ASSERT_TRUE(rig.Form() && rig.CommitOne() && rig.Agree());
    const auto [faster, slower] = delays[seed % 4];
    rig.SetDiskDelay(1, faster);
    rig.SetDiskDelay(2, slower);
    // In some runs, cut the leader off first, so that the other members do not see its process
    // exit.
    for (int at = 1; at < 3 && seed % 3 == 0; ++at)
      rig.net().Partition(rig.machine(0), rig.machine(at));
    rig.Crash(0);
    EXPECT_TRUE(rig.RunUntil([&] { return rig.Leader() > 0; }, 8 * slower)) << "seed " << seed;
    EXPECT_TRUE(rig.CommitOne());
    EXPECT_EQ(rig.Check(), "");
  }
}

}  // namespace
}  // namespace swarm::raft::testing
