// Sets up a swarm as Docker's tutorial does, with the stock client. No command is retried, because
// each command promises that the node is ready for the next command when it returns.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class SettingUpTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = TestCluster::NoHosts()) GTEST_SKIP() << *why;
    if (Execute({"docker", "--version"}).code != 0) GTEST_SKIP() << "there is no docker command";
    cluster_.MakeLan(3);
  }

  // Starts a node with the addresses of a new installation.
  TestNode& Install(const std::string& name) {
    TestNode& node = cluster_.AddNode(name);
    node.ListenOn("0.0.0.0:4242");
    EXPECT_TRUE(node.Launch());
    return node;
  }
  std::string Ip(int host) { return cluster_.lan().Ip(host); }
  static std::string Line(TestNode& node, const Words& arguments) {
    const std::string text = node.GoodDocker(arguments);
    return text.substr(0, text.find('\n'));
  }
  static std::string Info(TestNode& node, const std::string& format) {
    return Line(node, {"info", "--format", format});
  }
  static std::string Field(TestNode& manager, const std::string& node, const std::string& format) {
    return Line(manager, {"node", "inspect", "--format", format, node});
  }
  Words JoinLine(TestNode& manager, const std::string& role) {
    return {"swarm", "join", "--token", Line(manager, {"swarm", "join-token", "-q", role}), Ip(0)};
  }

  TestCluster cluster_{{.host = Host::kLan, .executor = "{use: sim}"}};
};

TEST_F(SettingUpTest, DockersTutorial) {
  TestNode& manager = Install("manager1");
  EXPECT_THAT(manager.GoodDocker({"swarm", "init", "--advertise-addr", Ip(0)}),
              AllOf(HasSubstr("Swarm initialized"), HasSubstr(Ip(0) + ":2377")));
  EXPECT_EQ(Info(manager, "{{.Swarm.LocalNodeState}} {{.Swarm.NodeAddr}}"), "active " + Ip(0));
  for (const char* name : {"worker1", "worker2"}) {
    EXPECT_EQ(Line(Install(name), JoinLine(manager, "worker")),
              "This node joined a swarm as a worker.");
    EXPECT_EQ(Field(manager, name, "{{.Status.State}}"), "ready");
  }
  EXPECT_EQ(Info(cluster_["worker1"], "{{.Swarm.NodeAddr}}"), Ip(1));

  manager.GoodDocker({"service", "create", "-d", "--replicas", "1", "--name", "helloworld",
                      "--no-resolve-image", "alpine", "ping", "docker.com"});
  manager.GoodDocker({"service", "scale", "-d", "helloworld=5"});
  EXPECT_TRUE(Eventually([&] { return RunningTasks(manager, "helloworld") == 5; }, 60s));
  manager.GoodDocker({"node", "update", "--availability", "drain", "worker1"});
  EXPECT_TRUE(Eventually(
      [&] {
        return RunningOn(manager, "worker1") == 0 && RunningTasks(manager, "helloworld") == 5;
      },
      60s));
  manager.GoodDocker({"service", "rm", "helloworld"});
  EXPECT_EQ(Line(cluster_["worker2"], {"swarm", "leave"}), "Node left the swarm.");
}

// One connection sends each request right after the previous answer, as docker-py does.
TEST_F(SettingUpTest, InitNodeUpdateAndLeaveNeedNoPauses) {
  if (Execute({"/usr/bin/python3", "-c", "import docker"}).code != 0)
    GTEST_SKIP() << "there is no docker library for Python";
  TestNode& node = Install("node");
  Good(Execute({"/usr/bin/python3", "-c", R"(
import docker, sys
api = docker.APIClient("unix://" + sys.argv[1])
for round in range(6):
    spec = api.create_swarm_spec(autolock_managers=round % 2 == 1)
    id = api.init_swarm("eth0", "0.0.0.0:%d" % (10000 + round), swarm_spec=spec)
    first = api.inspect_node(id)
    assert first["Status"]["State"] == "ready", first
    for name in "abcde":
        api.create_config(name, b"x")
    api.update_node(id, first["Version"]["Index"], dict(first["Spec"], Labels={"zone": "a"}))
    api.leave_swarm(force=True)
)",
                node.docker_socket()}));
}

TEST_F(SettingUpTest, EveryOptionHoldsThroughARestart) {
  TestNode& first = Install("first");
  first.GoodDocker({"swarm",
                    "init",
                    "--advertise-addr",
                    "eth0",
                    "--listen-addr",
                    "eth0:5000",
                    "--data-path-addr",
                    "eth0",
                    "--data-path-port",
                    "4999",
                    "--default-addr-pool",
                    "10.20.0.0/16",
                    "--default-addr-pool-mask-length",
                    "26",
                    "--availability",
                    "drain",
                    "--task-history-limit",
                    "0",
                    "--dispatcher-heartbeat",
                    "7s",
                    "--cert-expiry",
                    "48h",
                    "--snapshot-interval",
                    "5000"});
  TestNode& second = Install("second");
  second.GoodCtl({"join", Ip(0) + ":5000", JoinToken(first, "worker"), "--availability", "pause",
                  "--listen-addr", "0.0.0.0:6000"});
  ASSERT_TRUE(first.Stop() && first.Start() && second.Stop() && second.Start());

  EXPECT_EQ(Info(first,
                 "{{with .Swarm.Cluster}}{{.DefaultAddrPool}} {{.SubnetSize}} {{.DataPathPort}} "
                 "{{.Spec.Orchestration.TaskHistoryRetentionLimit}} "
                 "{{.Spec.Dispatcher.HeartbeatPeriod}} {{.Spec.CAConfig.NodeCertExpiry}} "
                 "{{.Spec.Raft.SnapshotInterval}} {{.Spec.Raft.ElectionTick}}{{end}}"),
            "[10.20.0.0/16] 26 4999 0 7s 48h0m0s 5000 10");
  EXPECT_EQ(Line(first, {"network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}",
                         "ingress"}),
            "10.20.0.0/26");
  const std::string format = "{{.Spec.Availability}} {{with .ManagerStatus}}{{.Addr}}{{end}}";
  EXPECT_EQ(Field(first, "first", format), "drain " + Ip(0) + ":5000");
  first.GoodDocker({"node", "promote", "second"});
  EXPECT_TRUE(Eventually(
      [&] { return Field(first, "second", format) == "pause " + Ip(1) + ":6000"; }, 60s));
}

TEST_F(SettingUpTest, InvalidInitOptionsCreateNoCluster) {
  TestNode& node = Install("node");
  const std::vector<std::pair<Words, std::string>> rows = {
      {{"--advertise-addr", "eth9"}, "cannot advertise"},
      {{"--listen-addr", "203.0.113.9"}, "no such address"},
      {{"--data-path-addr", "0.0.0.0"}, "for the data path"},
      {{"--data-path-port", "80"}, "from 1024 to 49151"},
      {{"--default-addr-pool", "10.20.0.0/28"}, "large enough for a /24"},
      {{"--default-addr-pool-mask-length", "31"}, "from 16 to 29"},
      {{"--cert-expiry", "1m"}, "minimum certificate expiry"}};
  for (const auto& [flags, text] : rows) {
    EXPECT_THAT(node.Docker(Words{"swarm", "init"} + flags).err, HasSubstr(text));
    EXPECT_EQ(Info(node, "{{.Swarm.LocalNodeState}}"), "inactive") << flags[0];
  }
  EXPECT_THAT(node.Ctl({"init", "--certexpiry", "1m"}).err, HasSubstr("no cluster was created"));
  EXPECT_THAT(node.Ctl({"init", "--availability", "off"}).err, HasSubstr("pause"));
  EXPECT_THAT(node.GoodCtl({"init", "--taskhistory", "2", "--data-path-port", "4999"}),
              HasSubstr(Ip(0) + ":4242"));
  EXPECT_EQ(Info(node,
                 "{{with .Swarm.Cluster}}{{.DataPathPort}} "
                 "{{.Spec.Orchestration.TaskHistoryRetentionLimit}}{{end}}"),
            "4999 2");
}

TEST_F(SettingUpTest, AManagerWithoutAMajorityForcesANewCluster) {
  TestNode& first = Install("first");
  TestNode& second = Install("second");
  first.GoodDocker({"swarm", "init"});
  second.GoodDocker(JoinLine(first, "manager"));
  second.GoodDocker({"service", "create", "-d", "--name", "web", "--no-resolve-image",
                     "--constraint", "node.hostname==second", "web"});
  ASSERT_TRUE(Eventually([&] { return RunningTasks(second, "web") == 1; }, 60s));
  const std::string task = Tasks(second, "web").at(0).id;
  first.Kill();

  EXPECT_THAT(
      second.Docker({"swarm", "init", "--force-new-cluster", "--data-path-port", "4999"}).err,
      HasSubstr("leave those options out"));
  EXPECT_THAT(second.GoodDocker({"swarm", "init", "--force-new-cluster", "--listen-addr",
                                 "0.0.0.0:5000", "--task-history-limit", "3"}),
              HasSubstr(Ip(1) + ":5000"));
  second.GoodDocker({"node", "rm", "--force", "first"});
  second.GoodDocker({"service", "scale", "-d", "web=2"});
  EXPECT_TRUE(Eventually([&] { return RunningTasks(second, "web") == 2; }, 60s));
  EXPECT_THAT(second.GoodCtl({"task", "ls"}), HasSubstr(task));
  ASSERT_TRUE(second.Stop() && second.Start());
  Install("third").GoodCtl({"join", Ip(1) + ":5000", JoinToken(second, "manager")});
}

}  // namespace
}  // namespace swarm::test
