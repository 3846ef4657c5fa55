// Three of our managers use the fast election timing. When a real Docker Engine joins as a manager,
// the group switches to the slow timing, which is called "compatible", and back when the engine has
// left. All this happens under load, and must cause no election.
#include <gmock/gmock.h>

#include <atomic>
#include <iostream>
#include <thread>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

std::size_t CountOf(const std::string& word, const std::string& text) {
  std::size_t count = 0;
  for (std::size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1))
    ++count;
  return count;
}

class ProfileSwitchTest : public ::testing::Test {
 protected:
  static constexpr int kManagers = 3;

  void SetUp() override {
    if (const auto reason = TestCluster::NoEngines()) GTEST_SKIP() << *reason;
    engine_ = &cluster_.AddEngine();
    // Start the engine directly, without the debug log that members have.
    ASSERT_TRUE(engine_->engine().Start()) << engine_->log();
    for (const char* name : {"m1", "m2", "m3"}) ASSERT_TRUE(cluster_.StartNode(name));
    ASSERT_TRUE(AwaitTiming("fast"));
  }
  void TearDown() override { StopLoad(); }

  // Returns the election timing that the manager has logged last.
  std::string Timing(int at) {
    const std::string log = cluster_.node(at).log();
    const std::size_t last = log.rfind("The group's election timing has changed");
    if (last == std::string::npos) return "compatible";
    const std::string line = log.substr(last, log.find('\n', last) - last);
    return line.contains("fast") ? "fast" : "compatible";
  }
  bool AllUseTiming(const std::string& timing) {
    for (int at = 0; at < kManagers; ++at) {
      if (cluster_.node(at).running() && Timing(at) != timing) return false;
    }
    return true;
  }
  bool AwaitTiming(const std::string& timing) {
    return Eventually([&] { return AllUseTiming(timing); }, 120s);
  }
  std::size_t Elections() {
    std::size_t count = 0;
    for (int at = 0; at < kManagers; ++at)
      count += CountOf("This manager is now the leader", cluster_.node(at).log());
    return count;
  }

  // Writes through every manager in turn, one after the other.
  void StartLoad() {
    loading_ = true;
    load_ = std::thread([this] {
      for (int i = 0; loading_; ++i) {
        const TestNode& manager = cluster_.node(i % kManagers);
        const Finished created =
            manager.Ctl({"--timeout", "30s", "service", "create", "--name",
                         "load-" + std::to_string(i), "--image", "any", "--replicas", "1"});
        if (created.code == 0) ++written_;
        if (created.code != 0) ++refused_;
      }
    });
  }
  void StopLoad() {
    loading_ = false;
    if (load_.joinable()) load_.join();
  }
  // Waits until `count` more writes are done.
  bool AwaitWrites(int count) {
    const int end = written_ + count;
    return Eventually([&] { return written_ >= end; }, 180s);
  }

  Finished Join() {
    return engine_->Docker({"swarm", "join", "--token", JoinToken(cluster_.node(0), "manager"),
                            cluster_.node(0).address()});
  }

  TestCluster cluster_{{.host = Host::kBesideEngines, .executor = "{use: sim, default: true}"},
                       AtEnd::kKill};
  TestEngine* engine_ = nullptr;
  std::thread load_;
  std::atomic<bool> loading_{false};
  std::atomic<int> written_{0};
  std::atomic<int> refused_{0};
};

TEST_F(ProfileSwitchTest, AnEngineJoinsServesAndLeavesUnderLoadWithoutAnElection) {
  StartLoad();
  ASSERT_TRUE(AwaitWrites(5));
  const std::size_t elections = Elections();
  for (int round = 0; round < 2; ++round) {
    const Finished joined = Join();
    ASSERT_EQ(joined.code, 0) << joined.err;
    // The timing must have changed before the engine was admitted, so do not wait.
    EXPECT_TRUE(AllUseTiming("compatible"));
    const std::string id = engine_->Info("{{.Swarm.NodeID}}");
    EXPECT_TRUE(
        Eventually([&] { return engine_->Info("{{.Swarm.ControlAvailable}}") == "true"; }, 120s));
    EXPECT_TRUE(Eventually(
        [&] { return CountOf("Ready", engine_->Docker({"node", "ls"}).out) == 4; }, 120s))
        << engine_->Docker({"node", "ls"}).out;
    const std::string name = "through-engine-" + std::to_string(round);
    const Finished created = engine_->Docker(
        {"service", "create", "--detach", "--name", name, "--replicas", "0", "busybox"});
    EXPECT_EQ(created.code, 0) << created.err;
    EXPECT_THAT(cluster_.node(1).Ctl({"service", "ls"}).out, HasSubstr(name));
    EXPECT_TRUE(AwaitWrites(15));
    EXPECT_TRUE(AllUseTiming("compatible"));

    const Finished demoted = cluster_.node(0).Ctl({"node", "demote", id});
    ASSERT_EQ(demoted.code, 0) << demoted.err;
    EXPECT_TRUE(AwaitTiming("fast"));
    EXPECT_TRUE(
        Eventually([&] { return engine_->Info("{{.Swarm.ControlAvailable}}") == "false"; }, 120s));
    EXPECT_EQ(engine_->Docker({"swarm", "leave"}).code, 0);
    EXPECT_TRUE(AwaitWrites(10));
  }
  EXPECT_EQ(Elections(), elections);
  StopLoad();
  EXPECT_EQ(refused_, 0);
  std::cout << "written all the while: " << written_ << "\n";
}

TEST_F(ProfileSwitchTest, AnEngineIsRefusedWhileAManagerIsDownAndTheErrorNamesIt) {
  cluster_.node(2).Kill();
  const Finished refused = Join();
  EXPECT_NE(refused.code, 0);
  EXPECT_THAT(refused.err, HasSubstr("a SwarmKit manager cannot join now"));
  EXPECT_THAT(refused.err, HasSubstr(cluster_.node(2).address()));
  EXPECT_EQ(Timing(0), "fast") << "a refused join must not switch to the slow timing";
  engine_->Docker({"swarm", "leave", "--force"});

  ASSERT_TRUE(cluster_.node(2).Start()) << cluster_.node(2).log();
  ASSERT_TRUE(Eventually(
      [&] { return CountOf("REACHABLE", cluster_.node(0).Ctl({"node", "ls"}).out) == 3; }));
  Finished joined;
  EXPECT_TRUE(Eventually(
      [&] {
        joined = Join();
        if (joined.code != 0) engine_->Docker({"swarm", "leave", "--force"});
        return joined.code == 0;
      },
      120s))
      << joined.err;
  EXPECT_TRUE(AllUseTiming("compatible"));
}

}  // namespace
}  // namespace swarm::test
