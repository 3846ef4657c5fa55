// Tests that a cluster recovers: after a power cut, after the permanent loss of its first manager,
// on new addresses, after its certificates have expired, and with one-time settings left in place.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <sstream>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class ComebackTest : public testing::Test {
 protected:
  // Starts the managers m1, m2 and so on, and creates a service that must survive the test.
  bool StartManagers(int count) {
    for (int i = 1; i <= count; ++i) {
      if (!group_.StartNode("m" + std::to_string(i))) return false;
    }
    for (int i = 2; i <= count; ++i) {
      if (!ManagerIs(group_["m1"], "m" + std::to_string(i), "REACHABLE")) return false;
    }
    return Create("m1", "kept");
  }
  bool Create(const std::string& through, const std::string& name) {
    return Eventually(
        [&] {
          return group_[through]
                     .Ctl(
                         {"service", "create", "--name", name, "--image", "any", "--replicas", "0"})
                     .code == 0;
        },
        60s);
  }
  bool ListsService(const std::string& through, const std::string& service) {
    return Eventually([&] {
      return group_[through].Ctl({"service", "ls"}).out.find(service) != std::string::npos;
    });
  }
  // Returns whether a node of this name becomes ready. An old node with the same name may also
  // exist.
  bool IsReady(const std::string& through, const std::string& name) {
    return Eventually(
        [&] {
          std::istringstream lines(group_[through].Ctl({"node", "ls"}).out);
          for (std::string line; std::getline(lines, line);) {
            if (line.contains(" " + name + " ") && line.contains(" READY")) {
              return true;
            }
          }
          return false;
        },
        60s);
  }
  // Removes files from a node's state folder.
  void Remove(const std::string& name, const std::vector<std::string>& files) {
    for (const std::string& file : files) {
      std::filesystem::remove_all(group_[name].state() + "/" + file);
    }
  }
  // Makes the node run with a clock that is `days` days ahead.
  void ShiftClock(const std::string& name, int days) {
    group_[name].RunThrough({"env", "LD_PRELOAD=" + BuildDirectory() + "/tests/libshifted_clock.so",
                             "SWARM_TEST_CLOCK_SHIFT=" + std::to_string(days * 86400)});
  }

  TestCluster group_{{.executor = "{use: sim, default: true}", .ctl_timeout = "20s"}, AtEnd::kKill};
};

TEST_F(ComebackTest, RecoversFromAPowerCutWithoutTheFirstManager) {
  ASSERT_TRUE(StartManagers(3)) << group_.Logs();
  ASSERT_TRUE(group_.StartNode("w1", "worker")) << group_.Logs();
  ASSERT_TRUE(IsReady("m1", "w1"));
  for (const char* name : {"m1", "m2", "m3", "w1"}) group_[name].Kill();
  ASSERT_TRUE(group_.StartAsEntered({"m2", "m3", "w1"})) << group_.Logs();
  EXPECT_TRUE(ListsService("m2", "kept"));
  EXPECT_TRUE(IsReady("m3", "w1")) << group_.Logs();
}

TEST_F(ComebackTest, AManagerStartsAfterItsFastClockIsCorrected) {
  ASSERT_TRUE(StartManagers(1)) << group_.Logs();
  for (const int days : {100, 0}) {
    group_["m1"].Kill();
    ShiftClock("m1", days);
    ASSERT_TRUE(group_["m1"].Start()) << group_["m1"].log();
  }
  EXPECT_TRUE(ListsService("m1", "kept"));
}

TEST_F(ComebackTest, ALeftoverForceNewClusterFlagEvictsNoManagers) {
  ASSERT_TRUE(StartManagers(2)) << group_.Logs();
  group_["m2"].Kill();
  group_["m1"].Kill();
  const std::vector<std::string> force = {"--force-new-cluster"};
  ASSERT_TRUE(group_["m1"].Start(force)) << group_["m1"].log();
  ASSERT_TRUE(ListsService("m1", "kept"));
  EXPECT_EQ(NodeColumn(group_["m1"], "m2", "ManagerStatus"), "UNKNOWN")
      << "m2 still has the manager role, but is no longer in the Raft group";
  for (const char* name : {"m3", "m4"}) {
    ASSERT_TRUE(group_.StartNode(name)) << group_.Logs();
    ASSERT_TRUE(ManagerIs(group_["m1"], name, "REACHABLE")) << group_.Logs();
  }
  ASSERT_TRUE(group_["m1"].Stop());
  ASSERT_TRUE(Create("m3", "precious")) << group_.Logs();
  ASSERT_TRUE(group_["m1"].Start(force)) << group_["m1"].log();
  EXPECT_THAT(group_["m1"].log(), HasSubstr("carried out by an earlier start and is ignored"));
  EXPECT_TRUE(ListsService("m1", "precious"));
  EXPECT_TRUE(ManagerIs(group_["m4"], "m1", "REACHABLE")) << group_.Logs();
}

TEST_F(ComebackTest, AManagerOnAnotherPortIsFoundThere) {
  ASSERT_TRUE(StartManagers(1)) << group_.Logs();
  // First change the address while the manager is alone, before other managers join.
  ASSERT_TRUE(group_["m1"].Stop());
  group_["m1"].ListenOn(FreeAddress());
  ASSERT_TRUE(group_["m1"].Start()) << group_["m1"].log();
  ASSERT_TRUE(group_.StartNode("m2")) << group_.Logs();
  ASSERT_TRUE(group_.StartNode("m3")) << group_.Logs();
  ASSERT_TRUE(ManagerIs(group_["m1"], "m3", "REACHABLE")) << group_.Logs();
  ASSERT_TRUE(group_["m2"].Stop());
  group_["m2"].ListenOn(FreeAddress());
  ASSERT_TRUE(group_["m2"].Start()) << group_.Logs();
  EXPECT_TRUE(ManagerIs(group_["m1"], "m2", "REACHABLE")) << group_.Logs();
  EXPECT_TRUE(ListsService("m2", "kept"));
  // The moved manager counts for the quorum: the group works without m3, which never moved.
  group_["m3"].Kill();
  EXPECT_TRUE(Create("m2", "later")) << group_.Logs();
}

TEST_F(ComebackTest, RecoversAfterAllCertificatesHaveExpired) {
  ASSERT_TRUE(StartManagers(3)) << group_.Logs();
  ASSERT_TRUE(group_.StartNode("w1", "worker")) << group_.Logs();
  for (const char* name : {"m1", "m2", "m3", "w1"}) {
    group_[name].Kill();
    ShiftClock(name, 100);
  }
  ASSERT_TRUE(group_.StartAsEntered({"m1", "m2", "m3"})) << group_.Logs();
  EXPECT_TRUE(ListsService("m1", "kept"));
  for (const char* name : {"m1", "m2", "m3"}) EXPECT_TRUE(IsReady("m1", name)) << group_.Logs();
  // A worker cannot renew its expired certificate, so it needs the join token.
  ASSERT_TRUE(group_["w1"].Start(
      {"--join-addr", group_["m1"].address(), "--join-token", JoinToken(group_["m1"], "worker")}))
      << group_["w1"].log();
  EXPECT_TRUE(IsReady("m1", "w1")) << group_.Logs();
}

// Follows the advice in the error messages exactly.
TEST_F(ComebackTest, ANodeFromAnotherClusterJoinsByFollowingTheHints) {
  ASSERT_TRUE(StartManagers(1)) << group_.Logs();
  TestCluster other({.executor = "{use: sim, default: true}", .ctl_timeout = "20s"}, AtEnd::kKill);
  ASSERT_TRUE(other.StartNode("stray")) << other.Logs();
  const std::vector<std::string> join = {"--join-addr", group_["m1"].address(), "--join-token",
                                         JoinToken(group_["m1"], "manager")};
  // With its own state intact, the node stays in its old cluster, and logs that.
  ASSERT_TRUE(other["stray"].Stop());
  ASSERT_TRUE(other["stray"].Start(join)) << other.Logs();
  EXPECT_THAT(other["stray"].log(), HasSubstr("the join address is ignored"));
  ASSERT_TRUE(other["stray"].Stop());
  const std::string state = other["stray"].state();
  std::filesystem::remove_all(state + "/certificates");
  EXPECT_FALSE(other["stray"].Start(join));
  other["stray"].process().Wait();
  EXPECT_THAT(other["stray"].log(),
              HasSubstr("remove both " + state + "/certificates and " + state + "/raft"));
  EXPECT_TRUE(ListsService("m1", "kept"))
      << "a node that cannot open its log must not join the group";
  std::filesystem::remove_all(state + "/raft");
  ASSERT_TRUE(other["stray"].Start(join)) << other.Logs();
  EXPECT_TRUE(ManagerIs(group_["m1"], "stray", "REACHABLE")) << other.Logs();
}

// A lone manager recovers fully if one of these files is missing.
TEST_F(ComebackTest, RecoversWithoutTheRootOrNodeCertificateFile) {
  ASSERT_TRUE(StartManagers(1)) << group_.Logs();
  for (const char* file : {"certificates/swarm-root-ca.crt", "certificates/swarm-node.crt"}) {
    ASSERT_TRUE(group_["m1"].Stop());
    Remove("m1", {file});
    ASSERT_TRUE(group_["m1"].Start()) << file << group_["m1"].log();
    EXPECT_TRUE(ListsService("m1", "kept")) << file;
  }
}

// The list of managers in state.json names only this node. The node must not try to join itself.
TEST_F(ComebackTest, WithoutCertificatesAndLogItBeginsANewCluster) {
  ASSERT_TRUE(StartManagers(1)) << group_.Logs();
  ASSERT_TRUE(group_["m1"].Stop());
  Remove("m1", {"certificates", "raft"});
  ASSERT_TRUE(std::filesystem::exists(group_["m1"].state() + "/state.json"));
  ASSERT_TRUE(group_["m1"].Start()) << group_["m1"].log();
  EXPECT_TRUE(IsReady("m1", "m1")) << group_["m1"].log();
  EXPECT_THAT(group_["m1"].Ctl({"service", "ls"}).out, testing::Not(HasSubstr("kept")));
}

TEST_F(ComebackTest, ARemovedWorkerIsToldHowToJoinAgain) {
  ASSERT_TRUE(StartManagers(1)) << group_.Logs();
  ASSERT_TRUE(group_.StartNode("w1", "worker")) << group_.Logs();
  ASSERT_TRUE(IsReady("m1", "w1"));
  EXPECT_THAT(group_["w1"].Ctl({"node", "ls"}).err, HasSubstr("this node is not a manager"));
  ASSERT_EQ(group_["m1"].Ctl({"node", "remove", "--force", "w1"}).code, 0);
  EXPECT_TRUE(Eventually([&] {
    return group_["w1"].log().find("this node was removed from its cluster") != std::string::npos;
  })) << group_["w1"].log();
  EXPECT_THAT(group_["w1"].Ctl({"node", "ls"}).err, HasSubstr("was removed from its cluster"));
  ASSERT_TRUE(group_["w1"].Stop());
  Remove("w1", {"certificates", "raft", "state.json"});
  ASSERT_TRUE(group_.Enter(group_["w1"], "worker")) << group_["w1"].log();
  EXPECT_TRUE(IsReady("m1", "w1"));
}

}  // namespace
}  // namespace swarm::test
