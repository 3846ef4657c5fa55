// The manager "n0", the worker "n1" and a client. On each node runs a task of "web", which is on
// the network "back" and publishes port 8080 for TCP and UDP.
#pragma once

#include <gmock/gmock.h>

#include <memory>
#include <string>
#include <vector>

#include "../joined.h"
#include "support/cluster.h"
#include "support/cut_network.h"

namespace swarm::test {

using Words = std::vector<std::string>;

inline Words operator+(Words first, const Words& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

class TwoNodesTest : public ::testing::Test {
 protected:
  static constexpr int kClient = 2;

  void SetUp() override {
    if (const auto reason = CutNetwork::Unavailable()) GTEST_SKIP() << *reason;
    hosts_ = std::make_unique<CutNetwork>(kClient + 1, folder_.path(), "192.168.77.");
  }
  void TearDown() override {
    if (!nodes_[1]) return;
    if (HasFailure()) ADD_FAILURE() << nodes_[0]->log() << "\n----\n" << nodes_[1]->log();
    RemoveServices(*nodes_[0]);
  }

  void StartCluster(const Words& of_network = {}) {
    for (int i = 0; i < 2; ++i) {
      nodes_[i] = std::make_unique<Manager>();
      nodes_[i]->RunThrough(On(i));
      nodes_[i]->ListenOn(Ip(i) + ":4242");
      std::string yaml = "node: {hostname: n" + std::to_string(i) + "}\n";
      if (i == 1) {
        yaml += "join: {address: \"" + Ip(0) +
                ":4242\", token: " + JoinToken(*nodes_[0], "worker") + "}\n";
      }
      yaml += "plugins:\n  path: [" + BuildDirectory() +
              "/plugins]\n  network: {use: overlay, repair_interval: 2s}\n  agent: {use: agent, "
              "describe_interval: 1s}\n";
      ASSERT_TRUE(nodes_[i]->StartWithConfig(yaml)) << nodes_[i]->log();
    }
    ASSERT_TRUE(NodeIs(*nodes_[0], "n1", "READY"));
    for (const Words& command :
         {Words{"network", "create", "--name", "back"} + of_network,
          Words{"service", "create", "--name", "web", "--image", "none", "--mode", "global",
                "--network", "back", "--env", "NODE={{.Node.Hostname}}", "--args",
                probe_ + ",serve", "--publish", "8080:80", "--publish", "8080:80/udp"}}) {
      const Finished done = nodes_[0]->Ctl(command);
      ASSERT_EQ(done.code, 0) << done.err;
    }
    ASSERT_TRUE(Eventually([this] { return nodes_[0]->TasksIn("RUNNING") == 2; }, 90s));
  }

  std::string Ip(int host) const { return hosts_->Ip(host); }
  Words On(int host) const { return hosts_->On(host); }
  static std::string Shell(const Words& place, const std::string& script) {
    const Finished done = Execute(place + Words{"sh", "-c", script});
    EXPECT_EQ(done.code, 0) << script << ": " << done.err;
    return done.out;
  }
  // Waits until the command prints this, and returns what it has printed.
  template <class Run>
  static std::string ExpectOutput(Run run, const testing::Matcher<std::string>& expected) {
    std::string out;
    Eventually([&] { return expected.Matches(out = run()); }, HasFailure() ? 0s : 90s);
    EXPECT_THAT(out, expected);
    return out;
  }
  std::string ExpectCheck(const testing::Matcher<std::string>& expected) {
    return ExpectOutput([this] { return nodes_[0]->Ctl({"network", "check"}).out; }, expected);
  }
  // Both tasks answer, with 4000 bytes by TCP or 1440 by UDP, and no question is left unanswered.
  void ExpectAnswers(const Words& from, const std::string& way, const std::string& host,
                     const std::string& port) {
    SCOPED_TRACE(way + " " + host);
    ExpectOutput(
        [&] {
          return Execute(from + Words{probe_, "ask", way, host, port, "16"}).out;
        },
        testing::MatchesRegex("n0 [0-9a-f.:]+\nn1 [0-9a-f.:]+\n"));
  }

  const std::string probe_ = SourceDirectory() + "/tests/support/network-probe";
  TemporaryFolder folder_;
  std::unique_ptr<CutNetwork> hosts_;
  std::unique_ptr<Manager> nodes_[2];
};

}  // namespace swarm::test
