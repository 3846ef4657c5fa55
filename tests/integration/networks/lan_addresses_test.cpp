// Nodes on a LAN that uses the same private addresses as clusters do.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "lan_test.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

// The manager "one", the worker "two", and a client.
class AddressesTest : public LanTest {
 protected:
  void StartNode(int i, const Words& plugins = {}) {
    cluster_.defaults().plugins = Words{"network: {use: overlay, repair_interval: 1s}",
                                        "agent: {use: agent, describe_interval: 1s}"} +
                                  plugins;
    ASSERT_TRUE(cluster_.StartNode(i == 0 ? "one" : "two", "worker"));
  }
  std::string Shell(int host, const std::string& script) {
    return test::Shell(On(host), "set -e; " + script);
  }
  bool Shows(const std::string& kind, const std::string& name, const std::string& text) {
    return Node(0).GoodCtl({kind, "inspect", name, "--format", "json"}).find(text) !=
           std::string::npos;
  }
  void ExpectPool(const std::string& pool, const std::string& ingress) {
    EXPECT_TRUE(Shows("cluster", "default", pool));
    EXPECT_TRUE(Eventually([&] { return Shows("network", "ingress", ingress); }, 60s));
  }
  // Starts one task of "web" on the network "back", which is 10.0.1.0/24.
  void StartWeb(const std::string& node) {
    Node(0).GoodCtl({"network", "create", "--name", "back", "--subnet", "10.0.1.0/24"});
    Node(0).GoodCtl({"service", "create", kAsProcess, "--name", "web", "--image", "none",
                     "--network", "back", "--constraint", "node.hostname==" + node, "--env",
                     "NODE=web", "--args", probe_ + ",serve", "--publish", "8080:80", "--publish",
                     "8080:80/udp"});
    ASSERT_TRUE(Eventually([this] { return Node(0).TasksIn("RUNNING") == 1; }, 90s));
  }
  // Returns the task's answers by UDP and TCP to a client with this address.
  std::string Ask(const std::string& client, int node) {
    const std::string ask = probe_ + " ask $way " + Ip(node) + " 8080 1";
    return Shell(kClient, "ip address replace " + client + "/32 dev eth0; ip route replace " +
                              Ip(node) + " dev eth0 src " + client + "; for way in udp4 tcp4; do " +
                              ask + "; done");
  }
  void ExpectAnswer(const std::string& client, int node, const std::string& pattern) {
    const auto twice = testing::MatchesRegex("(web " + pattern + "\n){2}");
    std::string heard;
    EXPECT_TRUE(Eventually([&] { return testing::Value(heard = Ask(client, node), twice); },
                           HasFailure() ? 0s : 60s))
        << client << " at node " << node << ": " << heard;
  }
};

TEST_F(AddressesTest, ANewClusterAvoidsTheRoutesAndAddressesOfItsFirstNode) {
  Shell(0, "ip route add 10.0.0.0/24 dev eth0 table 7; ip address add 10.16.0.9/32 dev eth0");
  ASSERT_NO_FATAL_FAILURE(StartNode(0));
  ExpectPool("10.32.0.0/11", "10.32.0.0/24");
}

TEST_F(AddressesTest, ConfiguredPoolsAreKept) {
  Shell(0, "ip route add 10.0.0.0/8 dev eth0");
  ASSERT_NO_FATAL_FAILURE(
      StartNode(0, {"ca: {use: ca, default_address_pools: [10.5.0.0/16], subnet_size: 26}"}));
  ExpectPool("10.5.0.0/16", "10.5.0.0/26");
}

TEST_F(AddressesTest, AnOverlapIsReportedWhileItLasts) {
  ASSERT_NO_FATAL_FAILURE(StartNode(0));
  ASSERT_NO_FATAL_FAILURE(StartWeb("one"));
  Shell(0, "ip route add 10.0.0.0/24 dev eth0; ip route add 10.0.1.128/25 dev eth0");
  const std::string overlap =
      ": subnet 10.0.1.0/24 of network back overlaps its route to 10.0.1.128/25. Create";
  EXPECT_TRUE(Eventually([&] { return Shows("node", "one", overlap); }, 60s));
  EXPECT_THAT(Node(0).log(), HasSubstr(overlap));
  Shell(0, "ip route del 10.0.1.128/25");
  EXPECT_TRUE(Eventually([&] { return !Shows("node", "one", "problem.subnets"); }, 60s));
}

TEST_F(AddressesTest, ClientsInAnySubnetReachPublishedPorts) {
  for (const int i : {0, 1}) {
    Shell(i, "ip route replace default via " + Ip(kClient));
    ASSERT_NO_FATAL_FAILURE(StartNode(i));
  }
  ExpectPool("10.0.0.0/8", "10.0.0.0/24");
  ASSERT_NO_FATAL_FAILURE(StartWeb("two"));
  for (const int node : {0, 1}) {
    ExpectAnswer("10.9.9.9", node, "10.9.9.9");
    // Clients with the addresses of gateways, nodes, virtual IPs and the task, with unused
    // addresses, and with broadcast addresses.
    for (const char* client :
         {"10.0.1.1", "10.0.1.2", "10.0.1.3", "10.0.1.200", "10.0.1.255", "10.0.0.1", "10.0.0.2",
          "10.0.0.3", "10.0.0.5", "10.0.0.200", "10.0.0.255", "169.254.64.1", "169.254.64.2"}) {
      ExpectAnswer(client, node, "[0-9.]+");
    }
  }
}

TEST_F(AddressesTest, AManagerWaitsForTheInterfaceThatItWasRestrictedTo) {
  const std::string vpn = "ip link add wg0 up type bridge; ip address add 10.80.0.1/24 dev wg0";
  Shell(0, vpn);
  TestNode& node = cluster_.AddNode("one");
  ASSERT_TRUE(node.Launch());
  node.GoodCtl({"init", "--listen-addr", "wg0", "--advertise-addr", "wg0"});
  ASSERT_TRUE(node.Stop());
  Shell(0, "ip link delete wg0");
  ASSERT_TRUE(node.Launch());
  EXPECT_THAT(node.Ctl({"node", "ls"}).err, HasSubstr("interface wg0 of --listen-addr is not up"));
  Shell(0, vpn);
  EXPECT_TRUE(Eventually([&] { return node.Ctl({"node", "ls"}).code == 0; }, 60s));
  EXPECT_EQ(Shell(0, "ss -Htln not src 10.80.0.1 and not src 127.0.0.1"), "");
}

}  // namespace
}  // namespace swarm::test
