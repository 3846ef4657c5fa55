#include "model/lifecycle.h"

#include <gtest/gtest.h>

#include "parse.h"
#include "swarm/times.h"

namespace swarm::model {
namespace {

using namespace std::chrono_literals;

TEST(RestartTest, FollowsTheEndsThatThePolicyNames) {
  const struct {
    const char* policy;
    const char* may_complete;
    bool after_success, after_failure, limited;
  } rows[] = {{"", "false", true, true, false},
              {"", "true", false, true, false},
              {"", "yes", true, true, false},
              {"restart {}", "false", false, false, true},
              {"restart { condition: ANY }", "false", true, true, false},
              {"restart { condition: ANY max_attempts: 1 }", "true", false, true, true},
              {"restart { condition: ON_FAILURE }", "false", false, true, false},
              {"restart { condition: 7 }", "false", false, false, true}};
  for (const auto& row : rows) {
    SCOPED_TRACE(fmt::format("{} {}", row.policy, row.may_complete));
    const auto spec =
        Web({{"swarm.may-complete", row.may_complete}}, fmt::format("task {{ {} }}", row.policy));
    const Restart restart = Of(spec).restart();
    EXPECT_EQ(restart.Follows(pb::COMPLETE), row.after_success);
    EXPECT_EQ(restart.Follows(pb::FAILED), row.after_failure);
    EXPECT_EQ(restart.Follows(pb::REJECTED), row.after_failure);
    EXPECT_EQ(restart.limited(), row.limited);
  }
}

TEST(RestartTest, CountsAttemptsWithinTheWindow) {
  const Restart bounded =
      RestartOf(FromText<pb::TaskSpec>("restart { max_attempts: 2 window { seconds: 60 } }"));
  EXPECT_TRUE(bounded.Counts(59s));
  EXPECT_FALSE(bounded.Counts(60s));
  EXPECT_TRUE(bounded.AllowsAnother(1));
  EXPECT_FALSE(bounded.AllowsAnother(2));
  const Restart endless = RestartOf(FromText<pb::TaskSpec>("restart { window { seconds: -1 } }"));
  EXPECT_TRUE(endless.Counts(1000h));
  EXPECT_TRUE(endless.AllowsAnother(1000));
}

TEST(LifecycleTest, HasDefaultsAndBoundsForTimes) {
  const struct {
    const char* time;  // null if the fields are absent
    Duration delay, grace, stop_timeout;
  } rows[] = {{nullptr, 5s, 10s, 60s},
              {"", 0s, 0s, 60s},
              {"seconds: -3", 0s, 0s, 60s},
              {"seconds: 172800", 48h, 48h, 48h + 30s},
              {"seconds: 9223372036854775807", kMaxStoredDuration, kMaxStoredDuration,
               kMaxStoredDuration + 30s}};
  for (const auto& row : rows) {
    pb::TaskSpec task;
    if (row.time != nullptr) {
      const auto time = FromText<google::protobuf::Duration>(row.time);
      *task.mutable_restart()->mutable_delay() = time;
      *task.mutable_container()->mutable_stop_grace_period() = time;
    }
    SCOPED_TRACE(task.ShortDebugString());
    EXPECT_EQ(RestartOf(task).delay, row.delay);
    EXPECT_EQ(GraceOf(task.container()), row.grace);
    EXPECT_EQ(StopTimeoutOf(task), row.stop_timeout);
  }
}

TEST(LifecycleTest, AnUpdateEndsWhenHealthyUnlessTheUserAsksForMonitoring) {
  const auto checked = FromText<pb::TaskSpec>("container { healthcheck { test: 'CMD' } }");
  EXPECT_TRUE(EndsWhenHealthy(checked, {}));
  EXPECT_FALSE(EndsWhenHealthy({}, {}));
  for (const char* config : {"monitor {}", "failure_action: ROLLBACK", "max_failure_ratio: 0.5"})
    EXPECT_FALSE(EndsWhenHealthy(checked, FromText<pb::UpdateConfig>(config))) << config;
}

}  // namespace
}  // namespace swarm::model
