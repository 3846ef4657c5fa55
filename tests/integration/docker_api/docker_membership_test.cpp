// Nodes enter and leave clusters with `docker swarm`, as engines do.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class DockerMembershipTest : public testing::Test {
 protected:
  void SetUp() override {
    if (Execute({"docker", "--version"}).code != 0) GTEST_SKIP() << "there is no docker command";
    ASSERT_TRUE(StartNode(first_)) << first_.log();
  }

  static bool StartNode(TestNode& node, const Words& more = {}) {
    node.Configure("plugins: {executor: [{use: sim}]}\n");
    return node.Start(more);
  }
  // Returns the client's output, including its errors.
  static std::string Docker(TestNode& node, Words arguments, const std::string& input = "") {
    const std::string typed = node.folder() / "typed";
    WriteText(typed, input);
    arguments.insert(arguments.begin(), {"sh", "-c", "docker \"$@\" < \"$0\" 2>&1", typed});
    return Execute(arguments, node.DockerEnvironment()).out;
  }
  static std::string StateOf(TestNode& node) {
    return Docker(node,
                  {"info", "--format", "{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}"});
  }
  std::string Token(const std::string& role) {
    const std::string text = Docker(first_, {"swarm", "join-token", "-q", role});
    return text.substr(0, text.find('\n'));
  }
  std::string Address() {
    return Docker(first_, {"node", "inspect", "--format", "{{.ManagerStatus.Addr}}", "self"});
  }

  TestNode first_;
  TestNode second_;
};

TEST_F(DockerMembershipTest, AWorkerLeavesAndComesBackAsAManager) {
  std::string address = Address();
  address.pop_back();
  const Words join = {"--join-addr", address, "--join-token", Token("worker")};
  ASSERT_TRUE(StartNode(second_, join)) << second_.log();
  EXPECT_EQ(StateOf(second_), "active false\n");
  EXPECT_THAT(Docker(second_, {"node", "ls"}), HasSubstr("This node is not a swarm manager"));
  EXPECT_THAT(Docker(second_, {"swarm", "init"}), HasSubstr("already part of a swarm"));

  EXPECT_EQ(Docker(second_, {"swarm", "leave"}), "Node left the swarm.\n");
  // Ask at once: no request is refused while the node restarts its plugins.
  EXPECT_EQ(StateOf(second_), "inactive false\n");
  // The old join flags do not make the node rejoin.
  second_.process().Signal(SIGTERM);
  EXPECT_EQ(second_.process().Wait(), 0) << second_.log();
  EXPECT_FALSE(StartNode(second_, join));
  EXPECT_EQ(StateOf(second_), "inactive false\n") << second_.log();

  EXPECT_THAT(Docker(second_, {"swarm", "join", "--token", "SWMTKN-1-x", address}),
              HasSubstr("invalid join token"));
  EXPECT_EQ(StateOf(second_), "inactive false\n");
  EXPECT_THAT(Docker(second_, {"swarm", "join", "--token", Token("manager"), address}),
              HasSubstr("joined a swarm as a manager"));
  EXPECT_EQ(StateOf(second_), "active true\n");
  EXPECT_THAT(Docker(second_, {"swarm", "leave"}), HasSubstr("--force"));

  // The remaining manager no longer needs the leaver for its quorum.
  EXPECT_EQ(Docker(second_, {"swarm", "leave", "--force"}), "Node left the swarm.\n");
  EXPECT_EQ(StateOf(second_), "inactive false\n");
  EXPECT_THAT(Docker(first_, {"node", "ls", "--format", "{{.ManagerStatus}}"}),
              HasSubstr("Leader\n"));
}

TEST_F(DockerMembershipTest, AManagerCreatesALockedSwarmAndIsUnlocked) {
  EXPECT_THAT(Docker(first_, {"swarm", "leave"}), HasSubstr("--force"));
  EXPECT_EQ(Docker(first_, {"swarm", "leave", "--force"}), "Node left the swarm.\n");
  EXPECT_THAT(Docker(first_, {"swarm", "leave"}), HasSubstr("not part of a swarm"));
  EXPECT_THAT(Docker(first_, {"swarm", "init", "--advertise-addr", "no-such-interface"}),
              HasSubstr("cannot advertise"));
  EXPECT_THAT(Docker(first_, {"swarm", "init", "--autolock"}), HasSubstr("Swarm initialized"));
  std::string key = Docker(first_, {"swarm", "unlock-key", "-q"});
  ASSERT_THAT(key, HasSubstr("SWMKEY-1-"));
  key.resize(key.find('\n') + 1);
  EXPECT_THAT(Docker(first_, {"swarm", "unlock"}, key), HasSubstr("not locked"));
  const std::string file = first_.state() + "/certificates/swarm-node.key";
  ASSERT_TRUE(Eventually([&] { return ReadText(file).contains("ENCRYPTED"); }));

  first_.process().Signal(SIGTERM);
  EXPECT_EQ(first_.process().Wait(), 0) << first_.log();
  EXPECT_FALSE(StartNode(first_));
  EXPECT_EQ(StateOf(first_), "locked false\n") << first_.log();
  const std::string other = "SWMKEY-1-" + std::string(43, 'A') + "\n";
  EXPECT_THAT(Docker(first_, {"swarm", "unlock"}, other), HasSubstr("not the one"));
  EXPECT_EQ(Docker(first_, {"swarm", "unlock"}, key), "");
  EXPECT_EQ(StateOf(first_), "active true\n");
}

}  // namespace
}  // namespace swarm::test
