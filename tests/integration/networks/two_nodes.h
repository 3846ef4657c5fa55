// The manager "n0", the worker "n1" and a client. On each node runs a task of "web", which is on
// the network "back" and publishes port 8080 for TCP and UDP.
#pragma once

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "lan_test.h"

namespace swarm::test {

class TwoNodesTest : public LanTest {
 protected:
  void StartCluster(const Words& network_flags = {}) {
    cluster_.defaults().plugins = {"network: {use: overlay, repair_interval: 2s}",
                                   "agent: {use: agent, describe_interval: 1s}"};
    ASSERT_TRUE(cluster_.StartNode("n0") && cluster_.StartNode("n1", "worker"));
    ASSERT_TRUE(NodeIs(Node(0), "n1", "READY"));
    for (const Words& command :
         {Words{"network", "create", "--name", "back"} + network_flags,
          Words{"service", "create", kAsProcess, "--name", "web", "--image", "none", "--mode",
                "global", "--network", "back", "--env", "NODE={{.Node.Hostname}}", "--args",
                probe_ + ",serve", "--publish", "8080:80", "--publish", "8080:80/udp"}}) {
      const Finished done = Node(0).Ctl(command);
      ASSERT_EQ(done.code, 0) << done.err;
    }
    ASSERT_TRUE(Eventually([this] { return Node(0).TasksIn("RUNNING") == 2; }, 90s));
  }

  // Repeats `run` until its output matches `expected`, and returns the last output.
  template <class Run>
  static std::string ExpectOutput(Run run, const testing::Matcher<std::string>& expected) {
    std::string out;
    Eventually([&] { return expected.Matches(out = run()); }, HasFailure() ? 0s : 90s);
    EXPECT_THAT(out, expected);
    return out;
  }
  std::string ExpectCheck(const testing::Matcher<std::string>& expected) {
    return ExpectOutput([this] { return Node(0).Ctl({"network", "check"}).out; }, expected);
  }
  // Expects that both tasks answer, with 4000 bytes by TCP or 1440 by UDP, and that no request is
  // lost. `from` is the command prefix of the client.
  void ExpectAnswers(const Words& from, const std::string& transport, const std::string& host,
                     const std::string& port) {
    SCOPED_TRACE(transport + " " + host);
    ExpectOutput(
        [&] { return Execute(from + Words{probe_, "ask", transport, host, port, "16"}).out; },
        testing::MatchesRegex("n0 [0-9a-f.:]+\nn1 [0-9a-f.:]+\n"));
  }
};

}  // namespace swarm::test
