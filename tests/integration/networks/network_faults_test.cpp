// Tests what `swarmctl network check` reports if firewalls block ports before the nodes start.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

// The machines "n0" (the manager) to "n3" run swarmd. A fifth machine runs a Docker Engine.
class NetworkFaultsTest : public ::testing::Test {
 protected:
  static constexpr int kEngine = 4;

  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    for (int i = 0; i < kEngine; ++i)
      hosts_[i] = &cluster_.AddNode("n" + std::to_string(i)).engine();
    hosts_[kEngine] = &cluster_.AddEngine().engine();
  }

  void StartCluster() {
    for (int i = 0; i < kEngine; ++i) ASSERT_TRUE(cluster_.Enter(cluster_.node(i), "worker"));
    const TestNode& manager = cluster_.node(0);
    DockerEngine& engine = *hosts_[kEngine];
    ASSERT_TRUE(engine.Start()) << engine.log();
    const Finished joined = engine.Docker(
        {"swarm", "join", "--token", JoinToken(manager, "worker"), manager.address()});
    ASSERT_EQ(joined.code, 0) << joined.err;
  }

  const std::string& Ip(int host) const { return hosts_[host]->ip(); }
  void Nft(int host, const std::string& script) {
    Good(Execute(hosts_[host]->OnItsHost() + Words{"nft", script}));
  }
  void Drop(int host, const std::string& packets) {
    const std::string rule = " priority raw; " + packets + " drop; };";
    Nft(host, "table inet firewall { chain in { type filter hook input" + rule +
                  " chain out { type filter hook output" + rule + " }");
  }
  void ExpectCheck(int code, const testing::Matcher<std::string>& output) {
    Finished check;
    Eventually(
        [&] {
          check = cluster_.node(0).Ctl({"network", "check"});
          return check.code == code && output.Matches(check.out);
        },
        180s);
    EXPECT_EQ(check.code, code) << check.err;
    EXPECT_THAT(check.out, output);
  }

  TestCluster cluster_{
      {.host = Host::kOwn,
       .plugins = {"network: {use: overlay}", "agent: {use: agent, describe_interval: 2s}"}}};
  DockerEngine* hosts_[kEngine + 1] = {};
};

TEST_F(NetworkFaultsTest, EachClosedPortIsNamedUntilItIsOpened) {
  const std::string gossip = "meta l4proto { tcp, udp } th dport 7946";
  Drop(1, "udp dport 4789");
  Drop(2, "udp dport 4789 meta length gt 500");
  Drop(3, gossip);
  Drop(kEngine, gossip);
  ASSERT_NO_FATAL_FAILURE(StartCluster());
  ExpectCheck(
      1, testing::AllOf(
             HasSubstr("n0 cannot reach n1: UDP port 4789 is closed; open it from " + Ip(0) +
                       " to " + Ip(1) + "\n"),
             HasSubstr("n0 cannot send large packets to n2: let packets of 1500 bytes"),
             HasSubstr("only 500 bytes reach all nodes"), HasSubstr("n3 has no contact with n"),
             HasSubstr("open TCP and UDP port 7946 between " + Ip(3) + " and all"),
             HasSubstr("open TCP and UDP port 7946 between " + Ip(kEngine) + " and all")));

  for (int i = 1; i <= kEngine; ++i) Nft(i, "delete table inet firewall");
  ExpectCheck(0, HasSubstr("No faults: 4 nodes reach all others"));
}

}  // namespace
}  // namespace swarm::test
