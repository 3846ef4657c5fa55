// Tests what applications that were written for Compose expect of networks. The tasks run `probe_`,
// a test server that answers with $NODE and the client's address.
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
    cluster_.defaults().plugins = {"network: {use: overlay, repair_interval: 1s}"};
    ASSERT_TRUE(cluster_.StartNode("n0"));
    // An internal network asks no other DNS server for unknown names.
    Node(0).GoodCtl({"network", "create", "--name", "back", "--internal"});
    Node(0).GoodCtl({"network", "create", "--name", "front"});
  }
  void Create(const std::string& name, const Words& more, const std::string& args = "serve") {
    Node(0).GoodCtl(Words{"service", "create", "--name", name, "--image", "none", kAsProcess,
                          "--env", "NODE={{.Service.Name}}{{.Task.Slot}}", "--args",
                          probe_ + "," + args} +
                    more);
  }
  // Creates a service of a Compose project, whose server listens on its hostname.
  void CreateInProject(const std::string& name, const std::string& node, const Words& more) {
    Create(name,
           Words{"--label", "com.docker.stack.namespace=shop", "--label", "swarm.project-node=n0",
                 "--constraint", "node.hostname==" + node} +
               more,
           "serve,hostname");
    ASSERT_TRUE(Runs(name));
  }
  // Checks what `web` answers at the published port of `address`, to a program run with `prefix`.
  void ExpectAtPort(const Words& prefix, const std::string& transport, const std::string& address,
                    const std::string& client) {
    std::string heard;
    const auto fits = [&] {
      heard = Execute(prefix + Words{probe_, "ask", transport, address, "8080", "1"}).out;
      return heard == "web1 " + client + "\n";
    };
    EXPECT_TRUE(Eventually(fits, HasFailure() ? 0s : 60s))
        << transport << " " << address << " " << heard;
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

TEST_F(ComposeNetworksTest, ATaskOfAProjectHasOneInterfaceAndOneAddress) {
  ASSERT_TRUE(cluster_.StartNode("n1", "worker"));
  Node(0).GoodCtl({"network", "create", "--name", "shop", "--subnet", "10.9.0.0/24"});
  ASSERT_NO_FATAL_FAILURE(CreateInProject(
      "web", "n0", {"--network", "shop", "--publish", "8080:80", "--publish", "8080:80/udp"}));
  ASSERT_NO_FATAL_FAILURE(CreateInProject("app", "n1", {"--network", "shop"}));
  const std::string app = Shell(InTask(0), "getent ahostsv4 app | awk '{printf $1; exit}'");
  const auto check = [&] {
    EXPECT_EQ(Shell(InTask(0), "ip -br link show type veth | cut -d@ -f1"), "eth0\n");
    for (const char* transport : {"tcp4", "udp4"}) {
      for (const int node : {0, 1}) ExpectAtPort(On(kClient), transport, Ip(node), Ip(kClient));
      ExpectAtPort(On(0), transport, "127.0.0.1", "10.9.0.1");
      ExpectAtPort(InTask(0), transport, "10.9.0.1", "10.9.0.1");
    }
    ExpectSoon(1, "web", "web1 " + app + "\n");
  };
  check();
  EXPECT_THAT(Shell(InTask(0), "getent hosts " + app), testing::HasSubstr(" app.shop\n"));
  ASSERT_TRUE(Node(0).Stop());
  check();
  ASSERT_TRUE(Node(0).Start());
  check();
  Shell(On(kClient), "echo 2 > /proc/sys/net/ipv4/ip_default_ttl");
  ExpectAtPort(On(kClient), "tcp4", Ip(0), Ip(kClient));

  // The answer must come from the LAN, although the node has the same address on its `ingress`
  // network. The client's unusual TTL shows who has answered.
  Shell(On(0), "ip route add 10.0.0.1 dev eth0");
  Shell(On(kClient), "ip address add 10.0.0.1/32 dev eth0");
  EXPECT_THAT(Shell(InTask(0), "busybox ping -c 1 -W 30 10.0.0.1"), testing::HasSubstr("ttl=1 "));
}

TEST_F(ComposeNetworksTest, APortReachesTheHostnameOfATaskOnAnInternalNetwork) {
  ASSERT_NO_FATAL_FAILURE(CreateInProject("web", "n0", {"--network", "back", "-p", "8080:80"}));
  ExpectAtPort(On(kClient), "tcp4", Ip(0), Ip(kClient));
}

TEST_F(ComposeNetworksTest, OnlyPublishedPortsLeadToTheHostnameOnAnotherNetwork) {
  ASSERT_TRUE(cluster_.StartNode("n1", "worker"));
  Create("web",
         {"--label", "com.docker.stack.namespace=shop", "--constraint", "node.hostname==n0",
          "--network", "back", "--network", "front", "-p", "8080:80"},
         "serve,hostname");
  ASSERT_TRUE(Runs("web"));
  ASSERT_NO_FATAL_FAILURE(
      CreateInProject("app", "n1", {"--network", "back", "--network", "front"}));
  ExpectAtPort(On(kClient), "tcp4", Ip(0), Ip(kClient));
  ExpectAtPort(On(0), "tcp4", "127.0.0.1", Shell(InTask(0), "ip route | awk '{printf $3; exit}'"));
  ExpectSoon(1, "web.back", "web1 [0-9.]+\n");
  ExpectSoon(1, "web.front", refused_);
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
