// Three managers as real processes: each manager answers, and the group survives the loss of its
// leader.
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <atomic>
#include <iostream>
#include <sstream>
#include <thread>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

class ThreeManagersTest : public testing::Test {
 protected:
  void SetUp() override {
    for (const char* name : {"m1", "m2", "m3"}) ASSERT_TRUE(cluster_.StartNode(name));
    ASSERT_TRUE(Eventually([&] {
      return cluster_.node(0).Ctl({"node", "ls", "-q"}).out.size() > std::size_t{3} * 25;
    }));
  }

  Finished Create(int at, const std::string& name) {
    return cluster_.node(at).Ctl(
        {"service", "create", "--name", name, "--image", "any", "--replicas", "0"});
  }
  // Returns the leader as the manager with the index `at` sees it, or -1 if there is no leader.
  int Leader(int at) {
    std::istringstream lines(cluster_.node(at).Ctl({"node", "ls"}).out);
    for (std::string line; std::getline(lines, line);) {
      if (!line.contains("REACHABLE *")) continue;
      for (int leader = 0; leader < 3; ++leader) {
        if (line.contains("m" + std::to_string(leader + 1) + " ")) return leader;
      }
    }
    return -1;
  }

  TestCluster cluster_{{.ctl_timeout = "10s"}, AtEnd::kKill};
};

TEST_F(ThreeManagersTest, EveryManagerAnswersAndTheGroupOutlivesItsLeaders) {
  for (int at = 0; at < 3; ++at) {
    const Finished created = Create(at, "through-m" + std::to_string(at + 1));
    EXPECT_EQ(created.code, 0) << created.err;
  }
  std::vector<double> failovers;
  std::vector<std::string> created = {"through-m1", "through-m2", "through-m3"};
  for (int round = 0; round < 4; ++round) {
    int leader = -1;
    ASSERT_TRUE(Eventually([&] { return (leader = Leader(round % 3)) >= 0; }));
    const int other = (leader + 1) % 3;
    cluster_.node(leader).process().Signal(SIGKILL);
    const auto killed = std::chrono::steady_clock::now();
    const std::string name = "after-kill-" + std::to_string(round);
    std::string error;
    ASSERT_TRUE(Eventually([&] {
      const Finished run = Create(other, name);
      error = run.err;
      return run.code == 0 || run.err.contains("name conflicts");
    })) << error;
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - killed;
    failovers.push_back(took.count());
    created.push_back(name);
    cluster_.node(leader).process().Wait();
    ASSERT_TRUE(cluster_.node(leader).Start()) << cluster_.node(leader).log();
  }
  for (int at = 0; at < 3; ++at) {
    EXPECT_TRUE(Eventually([&] {
      const std::string services = cluster_.node(at).Ctl({"service", "ls"}).out;
      return std::all_of(created.begin(), created.end(),
                         [&](const std::string& name) { return services.contains(name); });
    })) << "manager "
        << at + 1;
  }
  std::sort(failovers.begin(), failovers.end());
  std::cout << "leader killed to next write accepted, swarmctl included: median "
            << failovers[failovers.size() / 2] << " s, most " << failovers.back() << " s\n";
  EXPECT_LT(failovers.back(), 30);
}

// Uses the default settings, and overloads the machine.
TEST_F(ThreeManagersTest, ABusyMachineCausesNoElection) {
  const auto count = [this](const std::string& word) {
    int found = 0;
    for (const Member* node : cluster_.members()) {
      const std::string log = node->log();
      for (auto at = log.find(word); at != std::string::npos; at = log.find(word, at + 1)) ++found;
    }
    return found;
  };
  ASSERT_TRUE(Eventually([&] { return count("timing=fast") == 3; }));
  const int elections = count("This manager is now the leader");
  std::atomic<bool> busy{true};
  std::vector<std::thread> burners;
  for (unsigned i = 0; i < 2 * std::max(1U, std::thread::hardware_concurrency()); ++i) {
    burners.emplace_back([&busy] {
      while (busy) {
      }
    });
  }
  int written = 0;
  for (int i = 0; i < 90; ++i) {
    written += Create(i % 3, "busy-" + std::to_string(i)).code == 0;
  }
  busy = false;
  for (std::thread& burner : burners) burner.join();
  EXPECT_EQ(written, 90);
  EXPECT_EQ(count("This manager is now the leader"), elections);
}

TEST_F(ThreeManagersTest, WithoutAMajorityErrorsNameTheUnreachableManagers) {
  cluster_.node(1).process().Signal(SIGKILL);
  cluster_.node(2).process().Signal(SIGKILL);
  std::string error;
  EXPECT_TRUE(Eventually([&] {
    error = Create(0, "web").err;
    return error.contains("2 of 3 managers unreachable: ");
  })) << error;
  EXPECT_NE(error.find("The swarm does not have a leader."), std::string::npos) << error;
  EXPECT_NE(error.find(cluster_.node(1).address()), std::string::npos) << error;
}

}  // namespace
}  // namespace swarm::test
