#include "task_checks.h"

#include <gmock/gmock.h>

namespace swarm::network_overlay {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

class TaskChecksTest : public testing::Test, public Clock {
 protected:
  enum class Reply : unsigned char { kAccept, kRefuse, kNone };
  struct Probe final : SynProbe {
    explicit Probe(Reply reply) : reply(reply) {}
    bool Accepted() override { return reply == Reply::kAccept; }
    bool Refused() override { return reply == Reply::kRefuse; }
    const Reply reply;
  };

  WallTime Now() const noexcept override { return {}; }
  SteadyTime SteadyNow() const noexcept override { return now_; }

  static TaskTarget Target(const std::string& node, int port, bool for_domain = false) {
    const auto number = static_cast<std::uint16_t>(port);
    return {node, number, for_domain, "task-on-" + node, number};
  }
  void Run(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      now_ += std::chrono::seconds(1);
      checks_.Tick();
    }
  }

  SteadyTime now_;
  std::map<std::string, Reply> replies_;  // by address; others accept
  int sent_ = 0;
  TaskChecks checks_{*this,
                     [this](bool /*from_switch*/, const std::string& address,
                            std::uint16_t /*port*/) -> std::unique_ptr<SynProbe> {
                       ++sent_;
                       return std::make_unique<Probe>(replies_[address]);
                     }};
};

TEST_F(TaskChecksTest, ASilentTaskFailsWithinTwentySecondsAndRecoversWithinTen) {
  checks_.Set({Target("a", 80), Target("b", 80)});
  Run(7);
  replies_["task-on-b"] = Reply::kNone;
  Run(20);
  EXPECT_THAT(checks_.FailingPorts(), ElementsAre(Pair("b", ElementsAre(80))));
  replies_.clear();
  Run(10);
  EXPECT_THAT(checks_.FailingPorts(), IsEmpty());
}

TEST_F(TaskChecksTest, ATaskThatStartsSlowlyOrNeverListensHasNoFault) {
  replies_["task-on-a"] = Reply::kNone;
  checks_.Set({Target("a", 80)});
  for (int second = 0; second < 100; ++second) {
    if (second == 10) replies_["task-on-a"] = Reply::kRefuse;
    Run(1);
    ASSERT_THAT(checks_.FailingPorts(), IsEmpty()) << second;
  }
}

TEST_F(TaskChecksTest, ATaskThatStopsListeningFailsOnlyAtItsOwnNode) {
  checks_.Set({Target("", 80), Target("a", 80)});
  Run(2);
  replies_["task-on-"] = replies_["task-on-a"] = Reply::kRefuse;
  Run(12);
  EXPECT_THAT(checks_.FailingPorts(), IsEmpty());
  Run(8);
  EXPECT_THAT(checks_.FailingPorts(), ElementsAre(Pair("", ElementsAre(80))));
}

TEST_F(TaskChecksTest, AThousandTasksNeitherRaiseTheProbeRateNorDelayAFault) {
  std::set<TaskTarget> targets;
  for (int port = 1; port <= 1000; ++port) targets.insert(Target("a", port));
  checks_.Set(targets);
  Run(100);
  EXPECT_EQ(sent_, 100 * TaskChecks::kProbesPerTick);
  replies_["task-on-a"] = Reply::kNone;
  Run(20);
  EXPECT_THAT(checks_.FailingPorts(), ElementsAre(Pair("a", testing::Not(IsEmpty()))));
}

TEST_F(TaskChecksTest, ARefusalOnALostNodeFailsTheDomainButIsNoFailingPort) {
  TaskTarget target = Target("a", 30000, true);
  target.lost = true;
  checks_.Set({target});
  replies_["task-on-a"] = Reply::kRefuse;
  Run(20);
  EXPECT_TRUE(checks_.AllDomainsFail());
  EXPECT_THAT(checks_.UnreachedPorts(), ElementsAre(30000));
  EXPECT_THAT(checks_.FailingPorts(), IsEmpty());
}

TEST_F(TaskChecksTest, OneWorkingDomainIsEnough) {
  EXPECT_FALSE(checks_.AllDomainsFail());
  checks_.Set({Target("a", 30000, true), Target("b", 30001, true), Target("c", 80)});
  replies_["task-on-a"] = Reply::kNone;
  Run(20);
  EXPECT_FALSE(checks_.AllDomainsFail());
  replies_["task-on-b"] = Reply::kNone;
  Run(20);
  EXPECT_TRUE(checks_.AllDomainsFail());
}

}  // namespace
}  // namespace swarm::network_overlay
