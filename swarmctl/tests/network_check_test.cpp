#include <gmock/gmock.h>

#include "fake_manager.h"
#include "objects.h"

namespace swarm::ctl {
namespace {

using testing::HasSubstr;

class NetworkCheckTest : public CommandTest {
 protected:
  // `label`: null for a node that does not measure.
  static std::string Node(const std::string& name, const std::string& address, const char* label,
                          const std::string& state = "READY") {
    std::string labels;
    if (label != nullptr) {
      labels = R"(labels { key: "swarm.network.faults" value: ")" + std::string(label) + "\" }";
    }
    return "nodes { id: \"" + name + "\" status { state: " + state + " addr: \"" + address +
           "\" } description { hostname: \"" + name +
           R"(" engine { plugins { type: "Network" name: "overlay" } )" + labels + " } } } ";
  }
  static void SetLabel(pb::Node* node, const std::string& label, const std::string& value) {
    (*node->mutable_description()->mutable_engine()->mutable_labels())[label] = value;
  }
  // The first one tells who hears whom. "c" is a Docker Engine.
  static pb::ListNodesResponse ThreeNodes(const std::string& members) {
    auto nodes = Make<pb::ListNodesResponse>(Node("a", "10.0.0.1", "") + Node("b", "10.0.0.2", "") +
                                             Node("c", "10.0.0.3", nullptr));
    SetLabel(nodes.mutable_nodes(0), "swarm.network.members", members);
    return nodes;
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

TEST_F(NetworkCheckTest, NamesAnEngineThatNobodyHears) {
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
            "c has not met the others yet; ask again in half a minute\n");
}

TEST_F(NetworkCheckTest, BlamesTheSmallerCircle) {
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
            "c has no contact with the others on port 7946, unless it is 10.1.0.2 or 10.1.0.3\n");
}

TEST_F(NetworkCheckTest, ANodeMayBeAlone) {
  auto nodes = Make<pb::ListNodesResponse>(Node("a", "10.0.0.1", nullptr));
  SetLabel(nodes.mutable_nodes(0), "swarm.network.members", "10.0.0.1");
  Answer("ListNodes", nodes);
  EXPECT_EQ(Run({"network", "check"}).out, "No faults: 1 node reaches all others\n");
  SetLabel(nodes.mutable_nodes(0), "swarm.network.members", "127.0.0.1");
  Answer("ListNodes", nodes);
  EXPECT_EQ(Run({"network", "check"}).out,
            "a has a loopback address, so its networks are for its own tasks\n");
}

TEST_F(NetworkCheckTest, SaysThatAllIsWell) {
  Nodes(Node("a", "10.0.0.1", "") + Node("b", "10.0.0.2", ""));
  EXPECT_EQ(Run({"network", "check"}).out, "No faults: 2 nodes reach all others\n");
  EXPECT_EQ(Run({"network", "check"}).exit_code, 0);
  EXPECT_EQ(Run({"network", "check", "--format", "json"}).out, "[]\n");
}

TEST_F(NetworkCheckTest, SaysWhoIsNotChecked) {
  Nodes(Node("engine", "10.0.0.1", nullptr) +
        Node("lost", "10.0.0.2", "10.0.0.1 udp/4789", "DOWN") +
        R"(nodes { id: "p" status { state: READY } description { hostname: "plain" } })");
  const Outcome outcome = Run({"network", "check"});
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_EQ(outcome.out,
            "engine does not check whom it reaches: only swarmd does, not Docker\n"
            "lost is not ready, so it is left out\n"
            "plain carries no networks: it has no plugin for them\n");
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

TEST_F(NetworkCheckTest, SpeaksToPrograms) {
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
