#include <gmock/gmock.h>

#include "fake_manager.h"
#include "objects.h"

namespace swarm::ctl {
namespace {

using testing::HasSubstr;

// Tests `swarmctl network check`. Nodes test their connections to each other, and report the
// results in the engine labels swarm.network.*.
class NetworkCheckTest : public CommandTest {
 protected:
  // `label` has the faults that the node reports. It is null for a node that runs no tests.
  static std::string Node(const std::string& name, const std::string& address, const char* label,
                          const std::string& state = "READY") {
    std::string labels;
    if (label != nullptr) {
      labels = R"(labels { key: "swarm.network.faults" value: ")" + std::string(label) + "\" }";
      labels += R"(labels { key: "swarm.network.tried" value: "tunnels" })";
    }
    return "nodes { id: \"" + name + "\" status { state: " + state + " addr: \"" + address +
           "\" } attachments {} description { hostname: \"" + name +
           R"(" engine { plugins { type: "Network" name: "overlay" } )" + labels + " } } } ";
  }
  static void SetLabel(pb::Node* node, const std::string& label, const std::string& value) {
    (*node->mutable_description()->mutable_engine()->mutable_labels())[label] = value;
  }
  // The first node reports `members`, the addresses of the nodes that it gossips with. "c" is a
  // Docker Engine.
  static pb::ListNodesResponse ThreeNodes(const std::string& members) {
    auto nodes = Make<pb::ListNodesResponse>(Node("a", "10.0.0.1", "") + Node("b", "10.0.0.2", "") +
                                             Node("c", "10.0.0.3", nullptr));
    SetLabel(nodes.mutable_nodes(0), "swarm.network.members", members);
    return nodes;
  }
  static constexpr const char* kTriedAll = "tunnels mtu/1500 forwarding ports";
  static pb::ListNodesResponse TwoNodes(const std::string& a_tried, const std::string& b_tried,
                                        const char* a_faults = "") {
    auto nodes =
        Make<pb::ListNodesResponse>(Node("a", "10.0.0.1", a_faults) + Node("b", "10.0.0.2", ""));
    SetLabel(nodes.mutable_nodes(0), "swarm.network.tried", a_tried);
    SetLabel(nodes.mutable_nodes(1), "swarm.network.tried", b_tried);
    return nodes;
  }
  std::string CheckOf(const pb::ListNodesResponse& nodes, int exit_code) {
    Answer("ListNodes", nodes);
    const Outcome outcome = Run({"network", "check"});
    EXPECT_EQ(outcome.exit_code, exit_code) << outcome.out;
    return outcome.out;
  }
  void Nodes(const std::string& text) { Answer("ListNodes", Make<pb::ListNodesResponse>(text)); }
};

TEST_F(NetworkCheckTest, SaysWhatToOpenBetweenWhichNodes) {
  Nodes(Node("node5", "10.0.0.5", "10.0.0.2 tcp/7946; 10.0.0.99 udp/7946;") +
        Node("node2", "10.0.0.2", "10.0.0.5 udp/4789; 10.0.0.5 mtu/1450; 10.0.0.5 new; 12 more"));
  const Outcome outcome = Run({"network", "check"});
  EXPECT_EQ(outcome.exit_code, 1);
  EXPECT_EQ(outcome.err, "");
  EXPECT_EQ(outcome.out,
            R"(node2 cannot reach node5: UDP port 4789 is closed; open it from 10.0.0.2 to 10.0.0.5
node2 cannot send large packets to node5: let packets of 1500 bytes pass from 10.0.0.2 to 10.0.0.5, or create networks with --opts com.docker.network.driver.mtu=SIZE
node2 cannot reach node5: new
node2 cannot reach 12 more nodes
node5 cannot reach node2: TCP port 7946 is closed; open it from 10.0.0.5 to 10.0.0.2
node5 cannot reach 10.0.0.99: UDP port 7946 is closed; open it from 10.0.0.5 to 10.0.0.99
)");
}

TEST_F(NetworkCheckTest, NamesAnEngineThatIsMissingFromGossip) {
  auto nodes = ThreeNodes("10.0.0.1 10.0.0.2");
  Answer("ListNodes", nodes);
  const Outcome outcome = Run({"network", "check"});
  EXPECT_EQ(outcome.exit_code, 1);
  EXPECT_EQ(outcome.out,
            "c has no contact with a: open TCP and UDP port 7946 between 10.0.0.3 and all other "
            "nodes, in both directions\n");

  nodes.mutable_nodes(2)->mutable_meta()->mutable_updated_at()->set_seconds(kNow - 29);
  Answer("ListNodes", nodes);
  EXPECT_EQ(Run({"network", "check"}).out,
            "c has not contacted the other nodes yet; ask again in half a minute\n");
}

TEST_F(NetworkCheckTest, BlamesTheSmallerGossipPartition) {
  auto nodes = ThreeNodes("10.0.0.1");
  SetLabel(nodes.mutable_nodes(1), "swarm.network.members", "10.0.0.2 10.0.0.3");
  Answer("ListNodes", nodes);
  EXPECT_EQ(Run({"network", "check", "--format", "{{.Node}}>{{.Peer}} {{.Fault}}"}).out,
            "a>b gossip/7946\n");
}

TEST_F(NetworkCheckTest, NodesMayGossipAtOtherAddresses) {
  Answer("ListNodes", ThreeNodes("10.0.0.1 10.1.0.2 10.1.0.3"));
  const Outcome outcome = Run({"network", "check"});
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_EQ(outcome.out,
            "c has no contact with the other nodes on port 7946, unless they know it as 10.1.0.2 "
            "or 10.1.0.3\n");
}

TEST_F(NetworkCheckTest, ANodeMayBeAlone) {
  auto nodes = Make<pb::ListNodesResponse>(Node("a", "10.0.0.1", nullptr));
  SetLabel(nodes.mutable_nodes(0), "swarm.network.members", "10.0.0.1");
  Answer("ListNodes", nodes);
  EXPECT_EQ(Run({"network", "check"}).out,
            "No faults: 1 node reaches all others\nNot tried: paths between nodes, because the "
            "cluster needs a second node for that\n");
  SetLabel(nodes.mutable_nodes(0), "swarm.network.members", "127.0.0.1");
  Answer("ListNodes", nodes);
  EXPECT_EQ(Run({"network", "check"}).out,
            "a has a loopback address, so its networks connect only its own tasks\n");
}

TEST_F(NetworkCheckTest, SaysThatAllIsWell) {
  Answer("ListNodes", TwoNodes(kTriedAll, "tunnels mtu/1400 forwarding ports"));
  EXPECT_EQ(Run({"network", "check"}).out,
            "No faults: 2 nodes reach all others\n"
            "Tried: gossip, tunnels, packets of 1400 bytes, forwarding, published TCP ports\n"
            "Not tried: TCP ports beyond the lowest 16 or without a listener, ports of UDP, SCTP "
            "or mode host, encryption, changes of the last minute\n");
  EXPECT_EQ(Run({"network", "check"}).exit_code, 0);
  EXPECT_EQ(Run({"network", "check", "--format", "json"}).out, "[]\n");
}

TEST_F(NetworkCheckTest, DoesNotSayThatAllIsWellBeforeAllHaveMeasured) {
  auto nodes = TwoNodes(kTriedAll, "");
  EXPECT_EQ(CheckOf(nodes, 0), "b has not measured yet; ask again in half a minute\n");
  for (pb::Node& node : *nodes.mutable_nodes()) node.clear_attachments();
  EXPECT_THAT(CheckOf(nodes, 0),
              testing::StartsWith("a cannot measure without an ingress network"));
  // A deployer sees the network, but no attachments.
  Answer("ListNetworks", Make<pb::ListNetworksResponse>("networks { spec { ingress: true } }"));
  EXPECT_EQ(CheckOf(nodes, 0), "b has not measured yet; ask again in half a minute\n");
}

TEST_F(NetworkCheckTest, SaysWhatEnginesLeaveUntried) {
  auto nodes = ThreeNodes("10.0.0.1 10.0.0.2 10.0.0.3");
  SetLabel(nodes.mutable_nodes(0), "swarm.network.tried", "tunnels mtu/1280 forwarding");
  EXPECT_EQ(
      CheckOf(nodes, 0),
      "c does not check its connections: only swarmd does, not Docker\nNo faults: 2 nodes reach "
      "all others\nTried: gossip, tunnels, "
      "packets of 1280 bytes, forwarding on 1 of 2 nodes\nNot tried: published TCP ports, other "
      "published ports, encryption, the fragmented packets that IPv6 needs at this MTU, paths from "
      "Docker Engines, changes of the last minute\n");
}

TEST_F(NetworkCheckTest, GivesTheMeasuredSize) {
  const std::string begin =
      "a cannot send large packets to b: let packets of 1500 bytes pass from 10.0.0.1 to 10.0.0.2; "
      "only ";
  EXPECT_EQ(CheckOf(TwoNodes("tunnels mtu/1400", kTriedAll, "10.0.0.2 mtu/1450"), 1),
            begin +
                "1400 bytes reach all nodes, and Docker Engines do not adapt. Or recreate all "
                "networks with --opts com.docker.network.driver.mtu=1400, including the ingress "
                "network (--ingress)\n");
  EXPECT_EQ(CheckOf(TwoNodes("tunnels mtu/500", kTriedAll, "10.0.0.2 mtu/1450"), 1),
            begin + "500 bytes reach all nodes\n");
}

TEST_F(NetworkCheckTest, NamesTheNodeWhosePortsDoNotAnswer) {
  EXPECT_THAT(CheckOf(TwoNodes(kTriedAll, kTriedAll, "10.0.0.2 ports/80,443"), 1),
              testing::StartsWith("b does not answer a at published TCP ports 80,443: let such "
                                  "connections pass from 10.0.0.1 to 10.0.0.2"));
}

TEST_F(NetworkCheckTest, PrintsEveryProblemInTheNodesOwnWords) {
  auto nodes = TwoNodes(kTriedAll, kTriedAll);
  SetLabel(nodes.mutable_nodes(1), "swarm.network.problem.subnets", "Two overlap; change one.");
  SetLabel(nodes.mutable_nodes(1), "swarm.network.problem.new", "Do\x1b this.");
  const std::string out = CheckOf(nodes, 1);
  EXPECT_THAT(out, testing::MatchesRegex("b: Do[ -~]+this.\nb: Two overlap; change one.\n"));
  EXPECT_EQ(Run({"network", "check", "--format", "{{.Node}} {{.Fault}}"}).out,
            "b problem/new\nb problem/subnets\n");
  nodes.mutable_nodes(1)->mutable_status()->set_state(pb::NodeStatus::DOWN);
  EXPECT_THAT(CheckOf(nodes, 0), testing::StartsWith("b is not ready"));
}

TEST_F(NetworkCheckTest, SaysWhoIsNotChecked) {
  Nodes(Node("engine", "10.0.0.1", nullptr) +
        Node("lost", "10.0.0.2", "10.0.0.1 udp/4789", "DOWN") +
        R"(nodes { id: "p" status { state: READY } description { hostname: "plain" } })");
  const Outcome outcome = Run({"network", "check"});
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_EQ(outcome.out,
            "engine does not check its connections: only swarmd does, not Docker\nlost is not "
            "ready, so it was not checked\nplain has no network plugin\n");
}

TEST_F(NetworkCheckTest, ManagersAreKnownByTheirOwnAddress) {
  auto nodes = Make<pb::ListNodesResponse>(Node("m", "127.0.0.1", "10.0.0.2 udp/4789") +
                                           Node("w", "10.0.0.2", "10.0.0.1 udp/4789"));
  nodes.mutable_nodes(0)->mutable_manager_status()->set_addr("10.0.0.1:2377");
  Answer("ListNodes", nodes);
  const std::string out = Run({"network", "check"}).out;
  EXPECT_THAT(out,
              HasSubstr("m cannot reach w: UDP port 4789 is closed; open it from 10.0.0.1 to"));
  EXPECT_THAT(out, HasSubstr("w cannot reach m: "));
}

TEST_F(NetworkCheckTest, SupportsTemplatesAndJson) {
  Nodes(Node("a", "10.0.0.1", "10.0.0.2 udp/4789") + Node("b", "10.0.0.2", ""));
  EXPECT_EQ(Run({"network", "check", "--format", "{{.Node}}>{{.Peer}} {{.Fault}}"}).out,
            "a>b udp/4789\n");
  const Outcome json = Run({"network", "check", "--format", "json"});
  EXPECT_EQ(json.exit_code, 1);
  EXPECT_EQ(json.out, R"([
 {
  "fault": "udp/4789",
  "from": "10.0.0.1",
  "node": "a",
  "peer": "b",
  "text": "a cannot reach b: UDP port 4789 is closed; open it from 10.0.0.1 to 10.0.0.2",
  "to": "10.0.0.2"
 }
]
)");
  EXPECT_EQ(Run({"network", "check", "x"}).exit_code, 255);
  EXPECT_EQ(Run({"network", "check", "--format", "{{.Nod}}"}).exit_code, 255);
}

}  // namespace
}  // namespace swarm::ctl
