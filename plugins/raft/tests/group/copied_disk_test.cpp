// The third member is unreachable, and an older copy of its disk starts at another address.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "group_rig.h"
#include "swarm/files.h"

namespace swarm::raft::testing {
namespace {

class CopiedDiskTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(rig_.Form() && rig_.CommitOne() && rig_.Agree());
    rig_.Stop(2);
    Copy("/state/raft", "/copy");
    rig_.Start(2);
    ASSERT_TRUE(rig_.CommitOne() && rig_.Agree() && rig_.CommitOne() && rig_.Agree());
    rig_.Stop(2);
    Copy("/state/raft", "/original");
  }
  void TearDown() override { EXPECT_EQ(rig_.Check(), ""); }

  void Copy(const std::string& from, const std::string& to) {
    FileSystem& files = rig_.machine(2).disk();
    if (const auto names = files.List(from); names.ok()) {
      ASSERT_EQ(files.CreateDirectory(to, 0700), Status::Ok());
      for (const std::string& name : *names) {
        const std::string below = "/" + name;
        Copy(from + below, to + below);
      }
    } else {
      ASSERT_EQ(WriteFileAtomically(files, to, *ReadFile(files, from), 0600), Status::Ok());
    }
  }
  bool IsAdmittedAtNewAddress(const std::string& log) {
    const std::string address = "m9:4242";
    rig_.Wipe(2);
    Copy(log, "/state/raft");
    rig_.SetAddress(2, address);
    rig_.Start(2);
    return rig_.RunUntil(
        [&] { return std::ranges::count(rig_.raft(0).Members(), address, &Member::address) > 0; },
        std::chrono::seconds(20));
  }

  GroupRig rig_{3, 3};
};

TEST_F(CopiedDiskTest, OnlyTheLogWithAllAcknowledgedEntriesIsAdmittedAtANewAddress) {
  EXPECT_FALSE(IsAdmittedAtNewAddress("/copy"));
  rig_.Stop(2);
  ASSERT_TRUE(rig_.CommitOne());
  EXPECT_TRUE(IsAdmittedAtNewAddress("/original"));
  EXPECT_TRUE(rig_.CommitOne() && rig_.Agree());
}

TEST_F(CopiedDiskTest, ALaterLeaderAdmitsTheCopyAndLosesNothing) {
  rig_.Crash(0);
  rig_.Start(0);
  EXPECT_TRUE(IsAdmittedAtNewAddress("/copy"));
  rig_.Crash(0);
  EXPECT_TRUE(rig_.CommitOne() && rig_.Agree());
}

}  // namespace
}  // namespace swarm::raft::testing
