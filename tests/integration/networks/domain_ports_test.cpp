// Tests the internal ports through which each node's HAProxy reaches the services that have a
// domain (the label swarm.domain).
#include <gmock/gmock.h>

#include <regex>
#include <string>

#include "lan_test.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* kRefused = "error: Connection refused\n";

// The service "web" runs on the manager "one". The worker "two" has a task of "other".
class DomainPortsTest : public LanTest {
 protected:
  void SetUp() override {
    LanTest::SetUp();
    if (IsSkipped()) return;
    for (const char* name : {"one", "two"}) {
      ASSERT_TRUE(cluster_.Enter(cluster_.AddNode(name), "worker"));
    }
    ASSERT_TRUE(NodeIs(Node(0), "two", "READY"));
    Node(0).GoodCtl({"network", "create", "--name", "back"});
    for (const auto& [name, node] : {std::pair("web", "one"), std::pair("other", "two")}) {
      Node(0).GoodCtl({"service", "create", kAsProcess, "--name", name, "--image", "none",
                       "--network", "back", "--constraint", std::string("node.hostname==") + node,
                       "--env", "NODE={{.Task.ID}}", "--args", probe_ + ",serve"});
    }
    ASSERT_TRUE(Eventually([&] { return Node(0).TasksIn("RUNNING") == 2; }, 90s));
  }
  void TearDown() override {
    if (cluster_.node_count() == 0) return;
    if (HasFailure()) ADD_FAILURE() << Node(0).Ctl({"task", "ls", "--all"}).out;
    RemoveServices(Node(0));
  }

  void Update(const Words& flags) {
    Node(0).GoodCtl(Words{"service", "update", "web", "--wait"} + flags);
  }
  // Returns the internal port from the host's nftables rules, or "" if they have none.
  std::string Port(int host) {
    const std::string rules = Shell(On(host), "nft list ruleset");
    std::smatch found;
    const std::regex set(R"(set internal \{[^}]*tcp \. (\d+))");
    return std::regex_search(rules, found, set) ? found.str(1) : "";
  }
  std::string Ask(const Words& from, const std::string& host, const std::string& port,
                  const std::string& transport = "tcp4") {
    return Execute(from + Words{probe_, "ask", transport, host, port, "4"}).out;
  }
  // Waits until a program on the host reaches a task at the port, and returns the task's ID.
  std::string TaskAt(int host, const std::string& port) {
    std::string heard;
    const auto answers = [&] {
      heard = Ask(On(host), "127.77.3.4", port);
      return std::regex_match(heard, std::regex("[0-9a-z]+ [0-9.]+\n"));
    };
    EXPECT_TRUE(Eventually(answers, 60s)) << heard;
    return heard.substr(0, heard.find(' '));
  }
};

TEST_F(DomainPortsTest, OnlyProgramsOfTheNodesReachTheTasks) {
  Update({"--label-add", "swarm.domain=shop.example.com:80"});
  std::string port;
  ASSERT_TRUE(Eventually([&] { return !(port = Port(1)).empty(); }, 60s));
  const std::string task = TaskAt(1, port);
  EXPECT_EQ(TaskAt(0, port), task);
  EXPECT_THAT(Ask(On(1), "127.77.255.254", port), HasSubstr(task));

  for (int node = 0; node < 2; ++node) {
    EXPECT_EQ(Ask(On(kClient), Ip(node), port), kRefused);
    EXPECT_EQ(Ask(On(node), Ip(node), port), kRefused);
    EXPECT_EQ(Ask(On(node), "127.0.0.1", port), kRefused);
    EXPECT_EQ(Ask(On(node), "::1", port, "tcp6"), kRefused);
    EXPECT_EQ(Ask(InTask(node), Ip(node), port), kRefused);
    EXPECT_EQ(Ask(InTask(node), "127.77.3.4", port), kRefused);
  }
  for (const Words& command : {Words{"ls"}, Words{"ps", "web"}, Words{"inspect", "web"}}) {
    EXPECT_THAT(Node(0).Ctl(Words{"service"} + command).out, Not(HasSubstr(port)));
  }
  EXPECT_THAT(Node(0).Ctl({"service", "update", "other", "--publish-add", port + ":80"}).err,
              HasSubstr("in use by service 'web'"));

  Update({"--label-add", "swarm.domain=www.example.com:80,shop.example.com:80/api"});
  EXPECT_EQ(TaskAt(1, port), task);

  Update({"--force"});
  EXPECT_NE(TaskAt(1, port), task);

  Update({"--replicas", "0"});
  EXPECT_TRUE(Eventually([&] { return Ask(On(1), "127.77.3.4", port) == kRefused; }, 60s));
  Update({"--replicas", "1"});
  TaskAt(1, port);

  Update({"--label-rm", "swarm.domain"});
  EXPECT_TRUE(Eventually([&] { return Port(0).empty() && Port(1).empty(); }, 60s));
  Node(0).GoodCtl({"service", "update", "other", "--publish-add", port + ":80"});
}

}  // namespace
}  // namespace swarm::test
