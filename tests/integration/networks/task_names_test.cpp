// Tests name resolution in tasks while their swarmd is down, and through their own name servers.
#include <gmock/gmock.h>
#include <signal.h>

#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

#include "lan_test.h"

namespace swarm::test {
namespace {

using testing::MatchesRegex;

constexpr const char* kNoSuchName = "error: code 3\n";

// The manager "n0" and the worker "n1". Their machines have a name server at a loopback address.
class TaskNamesTest : public LanTest {
 protected:
  void SetUp() override {
    LanTest::SetUp();
    if (IsSkipped()) return;
    WriteText(folder_ / "resolv.conf", "nameserver 127.0.0.53\n");
    cluster_.defaults().prefix = {"unshare",
                                  "--mount",
                                  "sh",
                                  "-c",
                                  R"(mount --bind "$0" /etc/resolv.conf && exec "$@")",
                                  folder_ / "resolv.conf"};
    ASSERT_TRUE(Start(0));
    // With this heartbeat period, the manager does not replace the tasks of a stopped node.
    Node(0).GoodCtl({"cluster", "update", "--heartbeatperiod", "60s"});
  }
  void TearDown() override {
    if (cluster_.node_count() == 0) return;
    RemoveServices(Node(0));
    for (int i = cluster_.node_count() - 1; i >= 0; --i) {
      End(i, SIGTERM);
      const Words helpers = {"pgrep", "-af", "swarm-(names|switch) " + Node(i).state()};
      EXPECT_TRUE(Eventually([&] { return Execute(helpers).out.empty(); }, 60s))
          << Execute(helpers).out;
    }
  }

  bool Start(int i) {
    if (i < cluster_.node_count()) return Node(i).Start();
    return cluster_.StartNode("n" + std::to_string(i), "worker");
  }
  void End(int i, int signal) {
    Node(i).process().Signal(signal);
    Node(i).process().Wait(60s);
  }
  void Create(const std::string& name, int node, const Words& more) {
    const int before = Node(0).TasksIn("RUNNING");
    Node(0).GoodCtl(Words{"service", "create", kAsProcess, "--name", name, "--image", "none",
                          "--network", "back", "--constraint",
                          "node.hostname==n" + std::to_string(node)} +
                    more);
    ASSERT_TRUE(Eventually([&] { return Node(0).TasksIn("RUNNING") > before; }, 60s));
  }
  // Resolves the names in the node's oldest task.
  std::string Ask(int node, const Words& names) {
    return Execute(InTask(node) + Words{name_probe_, "ask", "127.0.0.11"} + names).out;
  }
  testing::AssertionResult ResolvesTo(int node, const Words& names, const std::string& pattern) {
    const auto fits = [&] {
      return testing::Value(last_answer_ = Ask(node, names), MatchesRegex(pattern));
    };
    if (Eventually(fits, 60s)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << last_answer_ << "instead of " << pattern;
  }

  const std::string name_probe_ = SourceDirectory() + "/tests/integration/networks/name-probe";
  const Words idle_ = {"--args", "sleep,600"};
  std::string last_answer_;
};

TEST_F(TaskNamesTest, NoDnsQueryIsLostWhileSwarmdIsKilledStoppedAndRestarted) {
  ASSERT_TRUE(Start(1));
  const Process outside(On(1) + Words{name_probe_, "serve", "127.0.0.53", "192.0.2.1"},
                        folder_ / "outside");
  Node(0).GoodCtl({"network", "create", "--name", "back"});
  ASSERT_NO_FATAL_FAILURE(Create("app", 1, idle_));
  ASSERT_NO_FATAL_FAILURE(Create("db", 0, idle_));
  ASSERT_NO_FATAL_FAILURE(Create("old", 0, idle_));
  ASSERT_TRUE(ResolvesTo(1, {"old"}, "[0-9.]+\n"));
  const Words names = {"db", "tasks.db", "tasks.app", "outside.test"};
  ASSERT_TRUE(ResolvesTo(1, names, "([0-9.]+, ){3}192.0.2.1\n"));
  const std::string right = last_answer_;
  const Process client(InTask(1) + Words{name_probe_, "repeat", "127.0.0.11"} + names,
                       folder_ / "heard");
  const auto goes_on = [&] {
    const auto lines = [&] { return std::ranges::count(ReadText(folder_ / "heard"), '\n'); };
    return Eventually([&, before = lines()] { return lines() > before + 5; }, 60s);
  };
  ASSERT_TRUE(goes_on());

  End(1, SIGKILL);
  EXPECT_TRUE(goes_on());
  Node(0).GoodCtl({"service", "remove", "old"});
  EXPECT_THAT(Ask(1, {"old"}), MatchesRegex("[0-9.]+\n"));
  ASSERT_TRUE(Start(1));
  EXPECT_TRUE(ResolvesTo(1, {"old"}, kNoSuchName));

  End(1, SIGTERM);
  EXPECT_TRUE(goes_on());
  ASSERT_TRUE(Start(1));
  EXPECT_TRUE(goes_on());

  std::istringstream lines(ReadText(folder_ / "heard"));
  for (std::string line; std::getline(lines, line) && !lines.eof();) ASSERT_EQ(line + "\n", right);
}

TEST_F(TaskNamesTest, OwnServersAreAskedFromInsideTheTaskAlsoOnInternalNetworks) {
  ASSERT_TRUE(Start(1));
  Node(0).GoodCtl({"network", "create", "--name", "back", "--internal"});
  ASSERT_NO_FATAL_FAILURE(Create(
      "server", 0, {"--dns", "127.0.0.1", "--args", name_probe_ + ",serve,0.0.0.0,192.0.2.2"}));
  EXPECT_TRUE(ResolvesTo(0, {"printer.test"}, "192.0.2.2\n"));
  ASSERT_TRUE(ResolvesTo(0, {"server"}, "[0-9.]+\n"));
  const std::string virtual_ip = last_answer_.substr(0, last_answer_.size() - 1);
  ASSERT_NO_FATAL_FAILURE(Create("app", 1, idle_ + Words{"--dns", virtual_ip}));
  EXPECT_TRUE(ResolvesTo(1, {"printer.test"}, "192.0.2.2\n"));
  EXPECT_TRUE(ResolvesTo(1, {"printer.example"}, kNoSuchName));
}

}  // namespace
}  // namespace swarm::test
