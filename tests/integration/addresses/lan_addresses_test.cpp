// Nodes on a LAN that uses the same private addresses as clusters do.
#include <gmock/gmock.h>

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "joined.h"
#include "support/cluster.h"
#include "support/cut_network.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using Words = std::vector<std::string>;

// The manager "one", the worker "two", and a client.
class AddressesTest : public ::testing::Test {
 protected:
  static constexpr int kClient = 2;

  void SetUp() override {
    if (const auto reason = CutNetwork::Unavailable()) GTEST_SKIP() << *reason;
    hosts_ = std::make_unique<CutNetwork>(kClient + 1, folder_.path(), "192.168.77.");
  }
  void TearDown() override {
    if (nodes_[0]) RemoveServices(*nodes_[0]);
  }

  void StartNode(int i, const std::string& plugins = "") {
    nodes_[i] = std::make_unique<Manager>();
    nodes_[i]->RunThrough(hosts_->On(i));
    nodes_[i]->ListenOn(hosts_->Ip(i) + ":4242");
    const std::string node = i == 0
                                 ? "node: {hostname: one}"
                                 : "node: {hostname: two}\njoin: {address: \"" + hosts_->Ip(0) +
                                       ":4242\", token: " + JoinToken(*nodes_[0], "worker") + "}";
    ASSERT_TRUE(nodes_[i]->StartWithConfig(node + "\nplugins:\n  path: [" + BuildDirectory() +
                                           "/plugins]\n  network: {use: overlay, repair_interval: "
                                           "1s}\n  agent: {use: agent, describe_interval: 1s}\n" +
                                           plugins))
        << nodes_[i]->log();
  }
  std::string Shell(int host, const std::string& script) const {
    Words argv = hosts_->On(host);
    argv.insert(argv.end(), {"sh", "-ec", script});
    const Finished done = Execute(argv);
    EXPECT_EQ(done.code, 0) << script << ": " << done.err;
    return done.out;
  }
  std::string Ctl(const Words& arguments) {
    const Finished done = nodes_[0]->Ctl(arguments);
    EXPECT_EQ(done.code, 0) << done.err;
    return done.out;
  }
  bool Shows(const std::string& kind, const std::string& name, const std::string& text) {
    return Ctl({kind, "inspect", name, "--format", "json"}).find(text) != std::string::npos;
  }
  void ExpectPool(const std::string& pool, const std::string& ingress) {
    EXPECT_TRUE(Shows("cluster", "default", pool));
    EXPECT_TRUE(Eventually([&] { return Shows("network", "ingress", ingress); }, 60s));
  }
  // One task of "web" on the network "back", which is 10.0.1.0/24.
  void StartWeb(const std::string& node) {
    Ctl({"network", "create", "--name", "back", "--subnet", "10.0.1.0/24"});
    Ctl({"service", "create", "--name", "web", "--image", "none", "--network", "back",
         "--constraint", "node.hostname==" + node, "--env", "NODE=web", "--args", probe_ + ",serve",
         "--publish", "8080:80", "--publish", "8080:80/udp"});
    ASSERT_TRUE(Eventually([this] { return nodes_[0]->TasksIn("RUNNING") == 1; }, 90s));
  }
  // What the task answers by TCP and by UDP to a client with this address.
  std::string Ask(const std::string& client, int node) const {
    const std::string ask = probe_ + " ask $way " + hosts_->Ip(node) + " 8080 1";
    return Shell(kClient, "ip address replace " + client + "/32 dev eth0; ip route replace " +
                              hosts_->Ip(node) + " dev eth0 src " + client +
                              "; for way in udp4 tcp4; do " + ask + "; done");
  }
  void ExpectAnswer(const std::string& client, int node, const std::string& pattern) const {
    const auto twice = testing::MatchesRegex("(web " + pattern + "\n){2}");
    std::string heard;
    EXPECT_TRUE(Eventually([&] { return testing::Value(heard = Ask(client, node), twice); },
                           HasFailure() ? 0s : 60s))
        << client << " at node " << node << ": " << heard;
  }

  const std::string probe_ = SourceDirectory() + "/tests/support/network-probe";
  TemporaryFolder folder_;
  std::unique_ptr<CutNetwork> hosts_;
  std::array<std::unique_ptr<Manager>, 2> nodes_;
};

TEST_F(AddressesTest, ANewClusterAvoidsTheRoutesAndAddressesOfItsFirstNode) {
  Shell(0, "ip route add 10.0.0.0/24 dev eth0 table 7; ip address add 10.16.0.9/32 dev eth0");
  ASSERT_NO_FATAL_FAILURE(StartNode(0));
  ExpectPool("10.32.0.0/11", "10.32.0.0/24");
}

TEST_F(AddressesTest, ConfiguredPoolsAreKept) {
  Shell(0, "ip route add 10.0.0.0/8 dev eth0");
  ASSERT_NO_FATAL_FAILURE(
      StartNode(0, "  ca: {use: ca, default_address_pools: [10.5.0.0/16], subnet_size: 26}\n"));
  ExpectPool("10.5.0.0/16", "10.5.0.0/26");
}

TEST_F(AddressesTest, AnOverlapIsReportedWhileItLasts) {
  ASSERT_NO_FATAL_FAILURE(StartNode(0));
  ASSERT_NO_FATAL_FAILURE(StartWeb("one"));
  Shell(0, "ip route add 10.0.0.0/24 dev eth0; ip route add 10.0.1.128/25 dev eth0");
  const std::string overlap =
      ": subnet 10.0.1.0/24 of network back overlaps its route to 10.0.1.128/25. Create";
  EXPECT_TRUE(Eventually([&] { return Shows("node", "one", overlap); }, 60s));
  EXPECT_THAT(nodes_[0]->log(), HasSubstr(overlap));
  Shell(0, "ip route del 10.0.1.128/25");
  EXPECT_TRUE(Eventually([&] { return !Shows("node", "one", "problem.subnets"); }, 60s));
}

TEST_F(AddressesTest, ClientsInAnySubnetReachPublishedPorts) {
  for (const int i : {0, 1}) {
    Shell(i, "ip route replace default via " + hosts_->Ip(kClient));
    ASSERT_NO_FATAL_FAILURE(StartNode(i));
  }
  ExpectPool("10.0.0.0/8", "10.0.0.0/24");
  ASSERT_NO_FATAL_FAILURE(StartWeb("two"));
  for (const int node : {0, 1}) {
    ExpectAnswer("10.9.9.9", node, "10.9.9.9");
    // Of gateways, nodes, virtual IPs and the task, of nobody, and for broadcasts.
    for (const char* client :
         {"10.0.1.1", "10.0.1.2", "10.0.1.3", "10.0.1.200", "10.0.1.255", "10.0.0.1", "10.0.0.2",
          "10.0.0.3", "10.0.0.5", "10.0.0.200", "10.0.0.255", "169.254.64.1", "169.254.64.2"}) {
      ExpectAnswer(client, node, "[0-9.]+");
    }
  }
}

}  // namespace
}  // namespace swarm::test
