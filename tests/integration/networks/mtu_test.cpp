// Tests that large answers arrive, whatever the MTU of the path between the nodes.
#include "two_nodes.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class MtuTest : public TwoNodesTest {
 protected:
  void ExpectRoutes(const testing::Matcher<std::string>& expected) {
    for (const int node : {0, 1}) {
      ExpectOutput([&] { return Shell(InTask(node), "ip route show dev eth0"); }, expected);
    }
  }
  void ExpectLargeAnswers() {
    for (int i = 0; i < 2; ++i) {
      for (const char* transport : {"tcp4", "udp4"})
        ExpectAnswers(On(kClient), transport, Ip(i), "8080");
      for (const char* transport : {"tcp4", "udp4", "tcp6", "udp6"}) {
        ExpectAnswers(InTask(i), transport, "web", "80");
      }
    }
  }
};

TEST_F(MtuTest, RunningTasksAdaptToTheInterfaceMtuAndToSilentDrops) {
  // Lower the MTU on n1 only, so that n0 cannot learn it from its own routes.
  Shell(On(1), "ip link set eth0 mtu 1400");
  ASSERT_NO_FATAL_FAILURE(StartCluster({"--ipv6"}));
  // Unlike a real interface, a veth accepts four bytes more than its MTU, for a VLAN tag.
  ExpectRoutes(testing::ContainsRegex("mtu 135[04]"));
  ExpectLargeAnswers();
  ExpectCheck(testing::AllOf(testing::StartsWith("No faults"), HasSubstr("packets of 1400 bytes")));

  for (int i = 0; i < 2; ++i) {
    Shell(On(i),
          "nft 'table ip narrow { chain in { type filter hook prerouting priority -500; "
          "ip frag-off & 0x3fff != 0 ip saddr " +
              Ip(1 - i) + " drop; udp dport 4789 ip length > 1340 drop; }; }'");
  }
  ExpectCheck(testing::AllOf(testing::StartsWith("No faults"), HasSubstr("packets of 1340 bytes")));
  ExpectRoutes(HasSubstr("mtu 1290"));
  ExpectLargeAnswers();

  for (int i = 0; i < 2; ++i) Shell(On(i), "nft delete table ip narrow; ip link set eth0 mtu 1500");
  ExpectRoutes(testing::Not(HasSubstr("mtu")));
}

}  // namespace
}  // namespace swarm::test
