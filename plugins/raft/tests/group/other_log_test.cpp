// The first of three members begins another log of the cluster: with --force-new-cluster if the
// parameter is true, or else from a backup.
#include <gtest/gtest.h>

#include "consensus/saved_wal.h"
#include "group_rig.h"

namespace swarm::raft::testing {
namespace {

class OtherLogTest : public ::testing::TestWithParam<bool> {
 protected:
  void SetUp() override { ASSERT_TRUE(rig_.Form() && rig_.CommitOne() && rig_.Agree()); }
  void TearDown() override { EXPECT_EQ(rig_.Check(), ""); }

  static bool forced() { return GetParam(); }
  void Wait() {
    rig_.RunUntil([] { return false; }, std::chrono::seconds(10));
  }
  void WatchRemoval(int at) {
    rig_.raft(at).WatchRemoval([this] { ++removed_; });
  }
  bool HasRetainedOldLog(int at) {
    return rig_.machine(at).disk().Exists("/state/replaced/log-1/raft");
  }
  void BeginOtherLog(const std::vector<RaftId>& former = {}) {
    if (!forced()) {
      rig_.Wipe(0);
      NodeInfo node;
      node.node_id = GroupRig::NodeId(0);
      node.state_dir = "/state";
      node.log_key = std::string(32, 'k');
      wal::StorageOptions storage;
      storage.segment_bytes = 64 << 10;
      consensus::SavedWal saved(rig_.machine(0).runtime(), Logger(), storage);
      ASSERT_EQ(saved.Create(node, {Index(1000), ""}, former), Status::Ok());
    }
    // Pass a join address, as a real node does with the address of any manager that it knows.
    rig_.Start(0, 1, forced());
    WatchRemoval(0);
    Wait();
    ASSERT_TRUE(rig_.state(0).leads());
  }

  int removed_ = 0;
  GroupRig rig_{3, 3};
};
INSTANTIATE_TEST_SUITE_P(Forced, OtherLogTest, ::testing::Bool());

TEST_P(OtherLogTest, AMajorityKeepsItsLogUntilItIsStoppedAndToldToJoin) {
  const std::vector former{rig_.IdOf(0), rig_.IdOf(1), rig_.IdOf(2)};
  rig_.Crash(0);
  ASSERT_TRUE(rig_.CommitOne());
  for (const int at : {1, 2}) WatchRemoval(at);
  BeginOtherLog(former);
  // Neither an election nor a leftover join address merges the two groups.
  for (const int at : {1, 2, 0}) {
    rig_.Crash(at);
    rig_.StartToJoin(at, at == 0 ? 1 : 0);
    WatchRemoval(at);
    Wait();
    EXPECT_FALSE(HasRetainedOldLog(at));
  }
  EXPECT_EQ(removed_, 0);
  EXPECT_TRUE(rig_.state(1).leads() || rig_.state(2).leads());
  EXPECT_EQ(rig_.state(1).Names().size(), 2U);
  EXPECT_EQ(rig_.state(0).Names().size(), forced() ? 1U : 0U);
  EXPECT_EQ(rig_.raft(0).Members().size(), 1U);

  // In the second round, both are already members of the new group.
  for (int round = 0; round < 2; ++round) {
    for (const int at : {1, 2}) rig_.Crash(at);
    for (const int at : {1, 2}) rig_.StartToJoin(at, 0);
    Wait();
    EXPECT_EQ(rig_.raft(0).Members().size(), 3U);
    for (const int at : {1, 2}) {
      EXPECT_TRUE(HasRetainedOldLog(at));
      EXPECT_FALSE(rig_.machine(at).disk().Exists("/state/replaced/log-2"));
      EXPECT_EQ(rig_.state(at).Names(), rig_.state(0).Names());
    }
  }
}

TEST_P(OtherLogTest, ALoneFormerManagerKeepsItsLog) {
  for (const int at : {0, 1, 2}) rig_.Crash(at);
  BeginOtherLog();
  rig_.Start(1);
  WatchRemoval(1);
  Wait();
  EXPECT_EQ(removed_, 0);
  EXPECT_EQ(rig_.raft(0).Members().size(), 1U);
}

TEST(ForcedLogTest, APowerCutAtAnySyncLosesNothing) {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    GroupRig rig(seed, 1, {.snapshot_interval = 4});
    ASSERT_TRUE(rig.Form());
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(rig.CommitOne());
    rig.Crash(0);
    VirtualDisk& disk = rig.machine(0).disk();
    disk.OnSync([&rig, cut = disk.sync_count() + seed / 2](std::uint64_t number, std::string_view) {
      if (number == cut) rig.machine(0).Crash();
      return true;
    });
    rig.Start(0, -1, true);
    rig.simulation().Settle();
    rig.Crash(0);
    rig.Start(0);
    ASSERT_TRUE(rig.AwaitLeader()) << "seed " << seed << ": " << rig.StartOutcome(0);
    EXPECT_EQ(rig.state(0).Names().size(), 5U);
  }
}

}  // namespace
}  // namespace swarm::raft::testing
