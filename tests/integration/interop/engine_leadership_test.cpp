// A Docker Engine among the managers leads only while no swarmd manager can.
#include <gmock/gmock.h>

#include <chrono>
#include <iostream>
#include <string>
#include <utility>

#include "mixed_managers.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;
using Clock = std::chrono::steady_clock;

// An engine stands for election after this time at the earliest.
constexpr double kEngineTimeoutSeconds = 10;
constexpr const char* kEngineElectedLog = "became leader at term";

double SecondsSince(Clock::time_point begin) {
  return std::chrono::duration<double>(Clock::now() - begin).count();
}

bool AwaitLeads(const TestNode& node) {
  return Eventually([&] { return LeaderSeen(node).host == node.name(); }, kElection);
}

class EngineLeadershipTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = TestCluster::NoEngines()) GTEST_SKIP() << *reason;
    engine_ = &group_.AddEngine(/*newest=*/true);
  }

  // An engine fails its clients' calls until it has noticed the new leader.
  static void ExpectWriteThrough(Member& member, const std::string& service) {
    Finished created;
    EXPECT_TRUE(Eventually(
        [&] {
          created = CreateIdle(member, service);
          return created.code == 0 || created.err.contains("conflicts");
        },
        kElection))
        << created.err;
  }

  void KillTheLeader(int times) {
    TestNode* leader = &group_.AddNodeWith(BesideEngines("m1"));
    TestNode* other = &group_.AddNodeWith(BesideEngines("m2"));
    ASSERT_TRUE(group_.Enter(*leader) && group_.Enter(*other) && group_.Enter(*engine_));
    ASSERT_TRUE(group_.AwaitManagers(3));
    leader->GoodCtl({"service", "create", "--name", "everywhere", "--image", "busybox:latest",
                     "--mode", "global", "--args", "serve"});
    int engine_terms = 0;
    for (int kill = 1; kill <= times; ++kill) {
      ASSERT_TRUE(Eventually([&] { return RunningTasks(*engine_, "everywhere") == 3; }, kElection));
      ASSERT_EQ(group_.Leader(), leader);
      const std::size_t logged = engine_->log().size();
      const auto killed = Clock::now();
      leader->Kill();
      ASSERT_TRUE(AwaitLeads(*other));
      const double seconds = SecondsSince(killed);
      const bool engine_led = engine_->log().substr(logged).contains(kEngineElectedLog);
      std::cout << "kill " << kill << ": " << other->name() << " leads after " << seconds
                << " s, and the engine " << (engine_led ? "led" : "did not lead")
                << " in between\n";
      if (engine_led) {
        ++engine_terms;
      } else {
        EXPECT_LT(seconds, kEngineTimeoutSeconds);
      }
      const std::string service = "after-kill-" + std::to_string(kill);
      ExpectWriteThrough(*engine_, service);
      ASSERT_TRUE(leader->Start()) << leader->log();
      ASSERT_TRUE(group_.AwaitManagers(3));
      EXPECT_TRUE(HasService(*leader, service));
      std::swap(leader, other);
    }
    // The engine has to lead if the leader's last entry has reached nobody else, which is rare.
    EXPECT_LE(engine_terms, 1);
    const std::string nodes =
        engine_->GoodDocker({"node", "ls", "--format", "{{.Hostname}} {{.ManagerStatus}}"});
    EXPECT_THAT(nodes, HasSubstr(leader->name() + " Leader"));
    EXPECT_THAT(nodes, HasSubstr(other->name() + " Reachable"));
  }

  TestCluster group_{{}, AtEnd::kKill};
  TestEngine* engine_ = nullptr;
};

TEST_F(EngineLeadershipTest, SwarmdLeadsAfterEachOfTwoKills) { KillTheLeader(2); }

TEST_F(EngineLeadershipTest, SwarmdLeadsAfterEachOfTenKills) { KillTheLeader(10); }

TEST_F(EngineLeadershipTest, SwarmdTakesOverUnlessItIsInSafeModeOrDemoted) {
  TestNode& node = group_.AddNodeWith(BesideEngines("m1"));
  ASSERT_TRUE(group_.Enter(*engine_));
  ASSERT_TRUE(Eventually([&] { return engine_->log().contains(kEngineElectedLog); }));
  ASSERT_TRUE(group_.Enter(node));
  const auto joined = Clock::now();
  ASSERT_TRUE(AwaitLeads(node));
  std::cout << "m1 leads " << SecondsSince(joined) << " s after it has joined\n";
  EXPECT_LT(SecondsSince(joined), kEngineTimeoutSeconds);
  ExpectWriteThrough(*engine_, "led-by-swarmd");

  // A stop hands over. If the start is slow, the engine loses its majority, and either may win.
  ASSERT_TRUE(Eventually(
      [&] { return node.Stop() && node.Start({"--safe-mode"}) && group_.Leader() == engine_; },
      kElection));
  const auto create_with_volume = [&](const std::string& name) {
    const Finished created =
        node.Ctl({"service", "create", "--name", name, "--image", "busybox:latest", "--replicas",
                  "0", "--mount", "type=volume,source=data,target=/data"});
    EXPECT_EQ(created.code, 0) << created.err;
    return created.err;
  };
  ASSERT_TRUE(group_.AwaitManagers(2));
  EXPECT_THAT(create_with_volume("led-by-engine"), HasSubstr("the leader is a Docker Engine"));
  const Finished status = node.Ctl({"status"});
  EXPECT_EQ(status.code, 1);
  EXPECT_THAT(status.out, HasSubstr("is a Docker Engine")) << status.err;
  EXPECT_EQ(group_.Leader(), engine_);

  ASSERT_TRUE(node.Stop() && node.Start());
  ASSERT_TRUE(AwaitLeads(node));
  EXPECT_THAT(create_with_volume("led-by-swarmd-again"), Not(HasSubstr("leader is a Docker")));

  ASSERT_TRUE(group_.AwaitManagers(2));
  const std::size_t logged = node.log().size();
  node.GoodCtl({"node", "demote", "m1"});
  group_.MarkWorker(node);
  ASSERT_TRUE(group_.AwaitManagers(1));
  EXPECT_THAT(node.log().substr(logged), Not(HasSubstr("This manager is now the leader")));
}

}  // namespace
}  // namespace swarm::test
