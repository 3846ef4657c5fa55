// Tests that `swarmctl network check` names the faults of single machines, and that its fixes work.
#include <memory>
#include <regex>

#include "two_nodes.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using CuresTest = TwoNodesTest;

TEST_F(CuresTest, NamesDroppedForwardingAndAPortInUseUntilTheyAreCured) {
  // Drop forwarded packets on n1. The rule needs a condition, because the node would insert its own
  // accept rules before an unconditional drop.
  Shell(On(1),
        "nft 'table inet operator { chain through { type filter hook forward priority 0; "
        "meta l4proto { tcp, udp } drop; }; }'");
  auto other = std::make_unique<Process>(
      On(0) + Words{"python3", "-c",
                    "import signal, socket; s = socket.socket(type=socket.SOCK_DGRAM); "
                    "s.bind(('', 8080)); signal.pause()"},
      folder_ / "other");
  ExpectOutput([this] { return Shell(On(0), "ss -anu"); }, HasSubstr(":8080"));
  ASSERT_NO_FATAL_FAILURE(StartCluster());
  const std::string out = ExpectCheck(testing::AllOf(
      HasSubstr("n1: This machine does not forward"),
      HasSubstr("n1 does not answer n0 at published TCP port 8080:"),
      HasSubstr("n0: A published port does not answer: udp port 8080 of this host is in use")));
  EXPECT_THAT(out, testing::Not(HasSubstr("n0: This machine does not forward")));
  EXPECT_EQ(Node(0).Ctl({"network", "check"}).code, 1);

  other.reset();
  std::smatch cure;
  ASSERT_TRUE(std::regex_search(
      out, cure, std::regex("`nft insert rule FAMILY TABLE CHAIN iifname ([^`]+)`")));
  for (const std::string direction : {"iifname ", "oifname "}) {
    Shell(On(1), "nft insert rule inet operator through " + direction + cure.str(1));
  }
  ExpectCheck(testing::StartsWith(
      "No faults: 2 nodes reach all others\n"
      "Tried: gossip, tunnels, packets of 1500 bytes, forwarding, published TCP ports\n"));
  ExpectAnswers(On(kClient), "tcp4", Ip(1), "8080");
  ExpectAnswers(On(kClient), "udp4", Ip(0), "8080");
  // The task has no cached path MTU, so no answer was too large for the tunnel.
  EXPECT_EQ(Shell(InTask(1), "ip route show cache"), "");
}

}  // namespace
}  // namespace swarm::test
