// Tests that managers are demoted and workers promoted while they run, without disturbing tasks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <set>
#include <sstream>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class RolesTest : public testing::Test {
 protected:
  void TearDown() override {
    if (!cleanup_manager_.empty()) RemoveServices(group_[cleanup_manager_]);
  }

  bool StartThreeManagers() {
    for (const char* name : {"m1", "m2", "m3"}) {
      if (!group_.StartNode(name)) return false;
    }
    cleanup_manager_ = "m1";
    return ManagerIs(group_["m1"], "m2", "REACHABLE") && ManagerIs(group_["m1"], "m3", "REACHABLE");
  }
  // Creates a global service, and returns whether `count` tasks reach RUNNING.
  bool StartGlobalService(const std::string& through, std::size_t count) {
    const Finished created =
        group_[through].Ctl({"service", "create", kAsProcess, "--name", "job", "--image", "none",
                             "--mode", "global", "--args", "sleep,100000"});
    EXPECT_EQ(created.code, 0) << created.err;
    return AwaitRunningTasks(through, count);
  }
  bool AwaitRunningTasks(const std::string& through, std::size_t count) {
    return Eventually([&] { return group_[through].TasksIn("RUNNING") == static_cast<int>(count); },
                      60s);
  }
  // Includes ended tasks, so that a replaced task would be noticed.
  std::set<std::string> Tasks(const std::string& through) {
    std::istringstream ids(group_[through].Ctl({"task", "ls", "--all", "-q"}).out);
    std::set<std::string> all;
    for (std::string id; ids >> id;) all.insert(id);
    return all;
  }
  std::string KeyFile(const std::string& name) {
    return ReadText(group_[name].state() + "/certificates/swarm-node.key");
  }
  bool HasLog(const std::string& name) {
    return std::filesystem::exists(group_[name].state() + "/raft");
  }
  // Expects that the node keeps running as a worker, and has dropped its manager state.
  void ExpectWorker(const std::string& through, const std::string& name) {
    EXPECT_TRUE(ManagerIs(group_[through], name, "")) << group_.Logs();
    EXPECT_TRUE(Eventually([&] { return !HasLog(name); }, 60s)) << group_[name].log();
    EXPECT_TRUE(Eventually([&] { return !KeyFile(name).contains("raft-dek"); }));
    EXPECT_TRUE(
        Eventually([&] { return NodeColumn(group_[through], name, "Status") == "READY"; }, 60s))
        << group_[name].log();
    EXPECT_NE(group_[name].Ctl({"node", "ls"}).code, 0) << "no control API on a worker";
  }
  void ExpectManager(const std::string& through, const std::string& name) {
    EXPECT_TRUE(ManagerIs(group_[through], name, "REACHABLE")) << group_.Logs();
    EXPECT_TRUE(
        Eventually([&] { return NodeColumn(group_[through], name, "Status") == "READY"; }, 60s));
    EXPECT_TRUE(Eventually([&] { return group_[name].Ctl({"node", "ls"}).code == 0; }, 60s))
        << group_[name].log();
  }

  TestCluster group_{{.ctl_timeout = "20s"}, AtEnd::kKill};
  std::string cleanup_manager_;  // the node that removes the services at the end
};

// As in SwarmKit, any manager can be demoted and promoted again, even the leader.
TEST_F(RolesTest, AnyManagerIsDemotedAndPromotedWhileItsTasksRunOn) {
  ASSERT_TRUE(StartThreeManagers()) << group_.Logs();
  ASSERT_TRUE(StartGlobalService("m1", 3)) << group_.Logs();
  const auto tasks = Tasks("m1");

  ASSERT_EQ(LeaderSeen(group_["m1"]).host, "m1");
  ASSERT_EQ(group_["m1"].Ctl({"node", "demote", "m2"}).code, 0);
  ExpectWorker("m1", "m2");
  ASSERT_EQ(group_["m1"].Ctl({"node", "promote", "m2"}).code, 0);
  ExpectManager("m1", "m2");
  // m2 may have been promoted before it got a worker's certificate. It must not wait for that
  // certificate, which will never come.
  EXPECT_THAT(group_["m2"].log(), testing::Not(HasSubstr("no worker certificate has arrived")));

  // The leader hands over, and the new leader completes the demotion.
  const Finished demoted = group_["m1"].Ctl({"node", "demote", "m1"});
  ASSERT_EQ(demoted.code, 0) << demoted.err;
  cleanup_manager_ = "m2";
  ExpectWorker("m2", "m1");
  EXPECT_THAT(LeaderSeen(group_["m2"]).host, testing::AnyOf("m2", "m3"));
  EXPECT_THAT(group_[LeaderSeen(group_["m2"]).host].log(),
              HasSubstr("removing a manager from the consensus group"));
  ASSERT_EQ(group_["m3"].Ctl({"node", "promote", "m1"}).code, 0);
  ExpectManager("m2", "m1");

  EXPECT_EQ(Tasks("m2"), tasks) << "no task was replaced";
  EXPECT_TRUE(AwaitRunningTasks("m2", 3));

  // m1 is a full member again: it takes part after a restart, and when another manager is gone.
  ASSERT_TRUE(group_["m1"].Stop()) << group_["m1"].log();
  ASSERT_TRUE(group_["m1"].Start()) << group_["m1"].log();
  ExpectManager("m2", "m1");
  group_["m3"].Kill();
  // A write that is sent to a leader which has just died has an unknown outcome, and so fails.
  ASSERT_NE(group_.Leader(), nullptr) << group_.Logs();
  const Finished created = group_["m1"].Ctl(
      {"service", "create", "--name", "late", "--image", "none", "--replicas", "0"});
  EXPECT_EQ(created.code, 0) << created.err << group_.Logs();
  ASSERT_TRUE(group_["m3"].Start()) << group_["m3"].log();
  ExpectManager("m2", "m3");
}

TEST_F(RolesTest, AWorkerBecomesAManagerWhileItsTasksRunOn) {
  // With this setting, the dispatcher does not tell agents of the new manager. So m1, once it is
  // demoted, must find that manager by itself.
  group_.defaults().plugins.emplace_back("dispatcher: {use: dispatcher, manager_poll: 1h}");
  ASSERT_TRUE(group_.StartNode("m1")) << group_.Logs();
  cleanup_manager_ = "m1";
  ASSERT_TRUE(group_.StartNode("w1", "worker")) << group_.Logs();
  ASSERT_TRUE(Eventually([&] { return NodeColumn(group_["m1"], "w1", "Status") == "READY"; }, 60s));
  ASSERT_TRUE(StartGlobalService("m1", 2)) << group_.Logs();
  const auto tasks = Tasks("m1");
  EXPECT_FALSE(HasLog("w1"));
  ASSERT_EQ(group_["m1"].Ctl({"node", "promote", "w1"}).code, 0);
  ExpectManager("m1", "w1");
  EXPECT_TRUE(HasLog("w1"));
  EXPECT_EQ(group_["w1"].Ctl({"service", "ls"}).out, group_["m1"].Ctl({"service", "ls"}).out);
  EXPECT_EQ(Tasks("w1"), tasks);
  EXPECT_TRUE(AwaitRunningTasks("w1", 2));
  // The promoted node can manage the cluster alone.
  ASSERT_EQ(group_["w1"].Ctl({"node", "demote", "m1"}).code, 0);
  cleanup_manager_ = "w1";
  ExpectWorker("w1", "m1");
  EXPECT_TRUE(ManagerIs(group_["w1"], "w1", "REACHABLE *"));
  EXPECT_EQ(Tasks("w1"), tasks);
  const Finished last = group_["w1"].Ctl({"node", "demote", "w1"});
  EXPECT_NE(last.code, 0);
  EXPECT_THAT(last.err, HasSubstr("attempting to demote the last manager of the swarm"));
}

}  // namespace
}  // namespace swarm::test
