// What applications that were written for Compose expect of networks, with the defaults 3.
#include <gmock/gmock.h>

#include <string>

#include "lan_test.h"

namespace swarm::test {
namespace {

class ComposeNetworksTest : public LanTest {
 protected:
  void SetUp() override {
    LanTest::SetUp();
    if (IsSkipped()) return;
    cluster_.defaults().version3 = true;
    cluster_.defaults().executor = "{use: process}";
    cluster_.defaults().plugins = {"network: {use: overlay, repair_interval: 1s}"};
    ASSERT_TRUE(cluster_.StartNode("n0"));
    // Being internal, it asks no other server for unknown names.
    Node(0).GoodCtl({"network", "create", "--name", "back", "--internal"});
    Node(0).GoodCtl({"network", "create", "--name", "front"});
  }
  void Create(const std::string& name, const Words& more) {
    Node(0).GoodCtl(Words{"service", "create", "--name", name, "--image", "none", "--label",
                          "swarm.executor=process", "--env", "NODE={{.Service.Name}}{{.Task.Slot}}",
                          "--args", probe_ + ",serve"} +
                    more);
  }
  bool Runs(const std::string& name, int count = 1) {
    return Eventually([&] { return RunningTasks(Node(0), name) == count; }, 90s);
  }
  std::string Ask(int node, const std::string& host, const std::string& port = "80") {
    return Execute(InTask(node) + Words{probe_, "ask", "tcp4", host, port, "8"}).out;
  }
  void ExpectSoon(int node, const std::string& host, const std::string& pattern,
                  const std::string& port = "80") {
    std::string heard;
    const auto fits = [&] {
      return testing::Value(heard = Ask(node, host, port), testing::MatchesRegex(pattern));
    };
    EXPECT_TRUE(Eventually(fits, 60s)) << host << ": " << heard;
  }

  const std::string refused_ = "error: Connection refused\n";
  const std::string unknown_ = "error: Name or service not known\n";
};

TEST_F(ComposeNetworksTest, ANameLastsAsLongAsItsService) {
  ASSERT_TRUE(cluster_.StartNode("n1", "worker"));
  Node(0).GoodCtl({"cluster", "update", "--heartbeatperiod", "60s"});
  Create("db", {"--network", "back", "--replicas", "0", "--constraint", "node.hostname==n0"});
  Create("hidden", {"--network", "front", "--replicas", "0"});
  Create("app", {"--network", "back", "--constraint", "node.hostname==n1"});
  ASSERT_TRUE(Runs("app"));
  EXPECT_EQ(Ask(1, "db"), refused_);
  EXPECT_EQ(Ask(1, "hidden"), unknown_);
  Create("late", {"--network", "back", "--constraint", "node.hostname==nowhere"});
  ExpectSoon(1, "late", refused_);

  ASSERT_TRUE(Node(0).Stop() && Node(1).Stop() && Node(1).Launch());
  EXPECT_EQ(Ask(1, "late"), refused_);
  ASSERT_TRUE(Node(0).Start());
  Node(0).GoodCtl({"service", "update", "db", "--replicas", "1"});
  ExpectSoon(1, "db", "db1 [0-9.]+\n");
  Node(0).GoodCtl({"service", "remove", "late"});
  ExpectSoon(1, "late", unknown_);
}

TEST_F(ComposeNetworksTest, AHealthCheckReachesItsOwnTask) {
  Create("app", {"--network", "back", "--replicas", "2", "--health-interval", "2s",
                 "--health-start-period", "5m", "--health-cmd",
                 probe_ + " ask tcp4 app 80 1 | grep $NODE"});
  ASSERT_TRUE(Runs("app", 2));
  EXPECT_THAT(Ask(0, "app"), testing::MatchesRegex("app[12] [0-9.]+\n"));
  ExpectSoon(0, "app.back", "app1 [0-9.]+\napp2 [0-9.]+\n");
}

TEST_F(ComposeNetworksTest, HostGatewayIsTheMachineAlsoAfterTheUplinkHasLostItsAddress) {
  Create("app", {"--network", "front", "--host", "host-gateway machine", "--publish", "8080:80"});
  ASSERT_TRUE(Runs("app"));
  ExpectSoon(0, "machine", "app1 [0-9.]+\n", "8080");
  EXPECT_THAT(Shell(On(0), "ip -br link | grep ^swarm"), testing::HasSubstr(" 02:42:"));
  Shell(On(0), "ip addr flush dev $(ip -br link | grep -o '^swarm[^@]*')");
  ExpectSoon(0, "machine", "app1 [0-9.]+\n", "8080");
}

TEST_F(ComposeNetworksTest, ModeNoneLeavesOnlyTheLoopbackInterface) {
  Create("app", {"--container-label", "swarm.network-mode=none"});
  ASSERT_TRUE(Runs("app"));
  ExpectSoon(0, "localhost", "app1 127.0.0.1\n");
  EXPECT_EQ(Ask(0, Ip(0)), "error: Network is unreachable\n");
  EXPECT_THAT(Node(0).Ctl({"service", "update", "app", "--network-add", "back"}).err,
              testing::HasSubstr("allows neither networks nor published ports"));
}

}  // namespace
}  // namespace swarm::test
