// What tasks resolve while their swarmd is away, and through name servers of their own.
#include <gmock/gmock.h>
#include <signal.h>

#include <algorithm>
#include <array>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "../joined.h"
#include "support/cluster.h"
#include "support/cut_network.h"

namespace swarm::test {
namespace {

using testing::MatchesRegex;
using Words = std::vector<std::string>;

Words operator+(Words first, const Words& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

constexpr const char* kNoSuchName = "error: code 3\n";

// The manager "n0" and the worker "n1". Their machines have a name server at a loopback address.
class TaskNamesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = CutNetwork::Unavailable()) GTEST_SKIP() << *reason;
    hosts_ = std::make_unique<CutNetwork>(2, folder_.path(), "192.168.77.");
    WriteText(folder_ / "resolv.conf", "nameserver 127.0.0.53\n");
    ASSERT_TRUE(Start(0));
    // The manager leaves the tasks of a node that is away where they are.
    Good({"cluster", "update", "--heartbeatperiod", "60s"});
  }
  void TearDown() override {
    if (!nodes_[0]) return;
    for (const auto& node : nodes_) {
      if (node && HasFailure()) ADD_FAILURE() << node->log();
    }
    RemoveServices(*nodes_[0]);
    for (int i = 1; i >= 0; --i) {
      if (!nodes_[i]) continue;
      End(i, SIGTERM);
      const Words helpers = {"pgrep", "-af", "swarm-(names|switch) " + nodes_[i]->state()};
      EXPECT_TRUE(Eventually([&] { return Execute(helpers).out.empty(); }, 60s))
          << Execute(helpers).out;
    }
  }

  bool Start(int i) {
    std::string config = "node: {hostname: n" + std::to_string(i) + "}\nplugins:\n  path: [" +
                         BuildDirectory() + "/plugins]\n  network: {use: overlay}\n";
    if (!nodes_[i]) {
      nodes_[i] = std::make_unique<Manager>();
      nodes_[i]->RunThrough(hosts_->On(i) +
                            Words{"unshare", "--mount", "sh", "-c",
                                  R"(mount --bind "$0" /etc/resolv.conf && exec "$@")",
                                  folder_ / "resolv.conf"});
      nodes_[i]->ListenOn(hosts_->Ip(i) + ":4242");
      if (i > 0) {
        config += "join: {address: \"" + hosts_->Ip(0) +
                  ":4242\", token: " + JoinToken(*nodes_[0], "worker") + "}\n";
      }
    }
    return nodes_[i]->StartWithConfig(config);
  }
  void End(int i, int signal) {
    nodes_[i]->process().Signal(signal);
    nodes_[i]->process().Wait(60s);
  }
  void Good(const Words& arguments) {
    const Finished done = nodes_[0]->Ctl(arguments);
    ASSERT_EQ(done.code, 0) << done.err;
  }
  void Create(const std::string& name, int node, const Words& more) {
    const int before = nodes_[0]->TasksIn("RUNNING");
    Good(Words{"service", "create", "--name", name, "--image", "none", "--network", "back",
               "--constraint", "node.hostname==n" + std::to_string(node)} +
         more);
    ASSERT_TRUE(Eventually([&] { return nodes_[0]->TasksIn("RUNNING") > before; }, 60s));
  }
  // In the node's oldest task.
  std::string Ask(int node, const Words& names) {
    return Execute(InItsTask(*nodes_[node]) + Words{probe_, "ask", "127.0.0.11"} + names).out;
  }
  testing::AssertionResult Hears(int node, const Words& names, const std::string& pattern) {
    const auto fits = [&] {
      return testing::Value(heard_ = Ask(node, names), MatchesRegex(pattern));
    };
    if (Eventually(fits, 60s)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << heard_ << "instead of " << pattern;
  }

  const std::string probe_ = SourceDirectory() + "/tests/integration/names/name-probe";
  const Words idle_ = {"--args", "sleep,600"};
  TemporaryFolder folder_;
  std::unique_ptr<CutNetwork> hosts_;
  std::array<std::unique_ptr<Manager>, 2> nodes_;
  std::string heard_;
};

TEST_F(TaskNamesTest, NoQuestionIsLostWhileSwarmdIsKilledStoppedAndRestarted) {
  ASSERT_TRUE(Start(1));
  const Process outside(hosts_->On(1) + Words{probe_, "serve", "127.0.0.53", "192.0.2.1"},
                        folder_ / "outside");
  Good({"network", "create", "--name", "back"});
  ASSERT_NO_FATAL_FAILURE(Create("app", 1, idle_));
  ASSERT_NO_FATAL_FAILURE(Create("db", 0, idle_));
  ASSERT_NO_FATAL_FAILURE(Create("old", 0, idle_));
  ASSERT_TRUE(Hears(1, {"old"}, "[0-9.]+\n"));
  const Words names = {"db", "tasks.db", "tasks.app", "outside.test"};
  ASSERT_TRUE(Hears(1, names, "([0-9.]+, ){3}192.0.2.1\n"));
  const std::string right = heard_;
  const Process client(InItsTask(*nodes_[1]) + Words{probe_, "repeat", "127.0.0.11"} + names,
                       folder_ / "heard");
  const auto goes_on = [&] {
    const auto lines = [&] { return std::ranges::count(ReadText(folder_ / "heard"), '\n'); };
    return Eventually([&, before = lines()] { return lines() > before + 5; }, 60s);
  };
  ASSERT_TRUE(goes_on());

  End(1, SIGKILL);
  EXPECT_TRUE(goes_on());
  Good({"service", "remove", "old"});
  EXPECT_THAT(Ask(1, {"old"}), MatchesRegex("[0-9.]+\n"));
  ASSERT_TRUE(Start(1));
  EXPECT_TRUE(Hears(1, {"old"}, kNoSuchName));

  End(1, SIGTERM);
  EXPECT_TRUE(goes_on());
  ASSERT_TRUE(Start(1));
  EXPECT_TRUE(goes_on());

  std::istringstream lines(ReadText(folder_ / "heard"));
  for (std::string line; std::getline(lines, line) && !lines.eof();) ASSERT_EQ(line + "\n", right);
}

TEST_F(TaskNamesTest, OwnServersAreAskedFromInsideTheTaskAlsoOnInternalNetworks) {
  ASSERT_TRUE(Start(1));
  Good({"network", "create", "--name", "back", "--internal"});
  ASSERT_NO_FATAL_FAILURE(
      Create("server", 0, {"--dns", "127.0.0.1", "--args", probe_ + ",serve,0.0.0.0,192.0.2.2"}));
  EXPECT_TRUE(Hears(0, {"printer.test"}, "192.0.2.2\n"));
  ASSERT_TRUE(Hears(0, {"server"}, "[0-9.]+\n"));
  const std::string virtual_ip = heard_.substr(0, heard_.size() - 1);
  ASSERT_NO_FATAL_FAILURE(Create("app", 1, idle_ + Words{"--dns", virtual_ip}));
  EXPECT_TRUE(Hears(1, {"printer.test"}, "192.0.2.2\n"));
  EXPECT_TRUE(Hears(1, {"printer.example"}, kNoSuchName));
}

}  // namespace
}  // namespace swarm::test
