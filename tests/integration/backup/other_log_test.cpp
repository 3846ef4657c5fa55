// A former manager comes back after its cluster was restored on another machine.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "etcd_servers.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

class FormerManagerTest : public testing::Test {
 protected:
  // Backs up and stops m1, and restores the backup on the node m2 with the hostname `name`.
  // Only a machine with the certificates of m1 takes its ID, so its namesake gets a copy of them.
  void RestoreAs(const std::string& name, const std::string& consensus) {
    ASSERT_TRUE(cluster_.StartNode("m1"));
    const std::string file = cluster_.folder() / "cluster.backup";
    former().GoodCtl({"cluster", "backup", file});
    ASSERT_TRUE(former().Stop());
    TestNode& restored = cluster_.AddNode("m2");
    if (name == "m1") {
      Shell({}, "mkdir " + restored.state() + " && cp -a " + former().state() + "/certificates " +
                    restored.state());
    }
    for (TestNode* node : {&former(), &restored})
      node->Configure("plugins:\n  " + consensus + "\n");
    ASSERT_TRUE(restored.Start({"--restore", file, "--hostname", name}));
  }
  TestNode& former() { return cluster_["m1"]; }
  bool RejoinFormerManager() { return former().Start({"--join-addr", cluster_["m2"].address()}); }

  TestCluster cluster_;
};

TEST_F(FormerManagerTest, JoinsAtAnAddressThatItHasNeverKnown) {
  ASSERT_NO_FATAL_FAILURE(RestoreAs("m2", "consensus: {use: raft}"));
  ASSERT_TRUE(RejoinFormerManager());
  EXPECT_TRUE(ManagerIs(cluster_["m2"], "m1", "REACHABLE"));
  EXPECT_TRUE(std::filesystem::exists(former().state() + "/replaced/log-1/raft"));
}

TEST_F(FormerManagerTest, DoesNotStartIfAnotherMachineHasItsId) {
  ASSERT_NO_FATAL_FAILURE(RestoreAs("m1", "consensus: {use: raft}"));
  EXPECT_THAT(cluster_["m2"].log(),
              testing::HasSubstr("Never start that manager from its old disk"));
  EXPECT_FALSE(RejoinFormerManager());
  EXPECT_THAT(former().log(), testing::HasSubstr("has replaced node"));
}

TEST_F(FormerManagerTest, DoesNotStartIfAnotherMachineHasItsIdInEtcd) {
  const EtcdServers etcd;
  ASSERT_NO_FATAL_FAILURE(RestoreAs("m1", etcd.Consensus()));
  EXPECT_FALSE(RejoinFormerManager());
  EXPECT_THAT(former().log(), testing::HasSubstr("has replaced node"));
  cluster_.KillNodes();
}

TEST_F(FormerManagerTest, ACopyOfItsDiskDoesNotTakeThePlaceOfARunningManager) {
  ASSERT_TRUE(cluster_.StartNode("m1"));
  ASSERT_TRUE(cluster_.StartNode("m2"));
  ASSERT_TRUE(cluster_.AwaitManagers(2));
  TestNode& original = cluster_["m2"];
  const TestNode& copy = cluster_.AddNode("copy");
  ASSERT_TRUE(original.Stop());
  Good(Execute({"cp", "-aT", original.state(), copy.state()}));
  ASSERT_TRUE(original.StartAsEntered());
  // The copy never becomes ready, so start it without TestNode, which would wait for that.
  const Process copied(
      {BuildDirectory() + "/bin/swarmd", "--config", original.folder() / "swarmd.yaml", "-d",
       copy.state(), "--listen-remote-api", copy.address(), "--listen-control-api", copy.socket()},
      copy.log_path());
  const std::string both = "original=" + original.address() + " copy=" + copy.address();
  EXPECT_TRUE(Eventually([&] { return copy.log().contains(both); }, 60s));
  EXPECT_THAT(former().GoodCtl({"node", "inspect", "m2"}), testing::HasSubstr(original.address()));
  cluster_.KillNodes();
}

}  // namespace
}  // namespace swarm::test
