#include <gmock/gmock.h>

#include "cluster_problems.h"
#include "conditions/task_status.h"
#include "fakes/world.h"
#include "swarm/times.h"
#include "task_counts/tally.h"

namespace swarm::controlapi {
namespace {

using namespace std::chrono_literals;

TEST(ServiceProblemsTest, AGlobalServiceWithoutANodeIsAProblem) {
  fakes::World world;
  const auto problems = [&world] {
    const ViewPtr view = world.view();
    const WallTime now = world.runtime().clock().Now();
    task_counts::Tally tally;
    tally.Begin(*view);
    task_counts::Changes changes;
    for (const char* id : {"agent", "scaled-down"})
      changes.verdicts.push_back(task_counts::Judge(world.Service(id), tally, *view, now));
    ClusterProblems cluster;
    cluster.OnVerdicts(changes);
    std::map<std::string, Severity> out;
    for (const Problem& one : cluster.FindProblems(*view, {}, now).problems) {
      if (one.key.starts_with("service/")) out[one.key] = one.severity;
    }
    return out;
  };
  using testing::ElementsAre;
  using testing::Pair;
  world.AddNode("n1");
  world.AddService("scaled-down", 0);
  world.AddService("agent", 0, [](pb::Service& one) { one.mutable_spec()->mutable_global(); });
  EXPECT_THAT(problems(), testing::IsEmpty());
  world.sim().RunFor(std::chrono::seconds(16));
  EXPECT_THAT(problems(), ElementsAre(Pair("service/agent/nowhere", Severity::kWarning)));
  world.AddTask("task", "agent", [](Task& task) {
    task.node_id = "n1";
    task.desired_state = task.status.state = pb::RUNNING;
  });
  EXPECT_THAT(problems(), testing::IsEmpty());
  world.EditTask("task", [](Task& task) { task.desired_state = task.status.state = pb::SHUTDOWN; });
  EXPECT_THAT(problems(), ElementsAre(Pair("service/agent/nowhere", Severity::kOutage)));
}

class DowntimeTest : public testing::Test {
 protected:
  DowntimeTest() {
    world_.AddNode("n1");
    world_.AddService("web", 1, [](pb::Service& one) {
      auto& container = *one.mutable_spec()->mutable_task()->mutable_container();
      container.mutable_healthcheck()->add_test("CMD");
    });
  }

  void Put(const std::string& id, pb::TaskState state) {
    const TaskTime now = ToTaskTime(world_.runtime().clock().Now());
    const auto edit = [&](Task& task) {
      task.node_id = "n1";
      task.slot = 1;
      task.desired_state = IsTerminal(state) ? pb::SHUTDOWN : pb::RUNNING;
      task.status.state = state;
      task.status.timestamp = now;
    };
    if (world_.view()->GetTask(id)) {
      world_.EditTask(id, edit);
    } else {
      world_.AddTask(id, "web", edit);
    }
  }

  // Returns the problems of services after `time` has passed, each with its command.
  std::string After(Duration time) {
    world_.sim().RunFor(time);
    const ViewPtr view = world_.view();
    const WallTime now = world_.runtime().clock().Now();
    task_counts::Tally tally;
    tally.Begin(*view);
    cluster_.OnVerdicts({{task_counts::Judge(world_.Service("web"), tally, *view, now)}, {}});
    std::string out;
    for (const Problem& one : cluster_.FindProblems(*view, {}, now).problems) {
      if (!one.key.starts_with("service/")) continue;
      EXPECT_EQ(one.severity, Severity::kOutage);
      out += one.summary + ": " + one.detail + "; " + one.command;
    }
    return out;
  }

  fakes::World world_;
  ClusterProblems cluster_;
};

constexpr const char* kUnhealthy =
    "has no running task: its new task has not passed a health check yet; "
    "swarmctl service logs web --tail 20";
constexpr const char* kNotStarted =
    "has no running task: its new task has not started yet; swarmctl service ps web";

TEST_F(DowntimeTest, ANewServiceMayTakeLongToPrepareButNotToBecomeHealthy) {
  Put("first", pb::PREPARING);
  EXPECT_EQ(After(10min), "");
  Put("first", pb::STARTING);
  EXPECT_EQ(After(14s), "");
  EXPECT_EQ(After(2s), kUnhealthy);
  Put("first", pb::RUNNING);
  EXPECT_EQ(After(0s), "");
}

TEST_F(DowntimeTest, BeginsWhenTheLastTaskHasStopped) {
  Put("old", pb::RUNNING);
  Put("new", pb::PREPARING);
  EXPECT_EQ(After(10min), "");
  Put("old", pb::SHUTDOWN);
  EXPECT_EQ(After(14s), "");
  EXPECT_EQ(After(2s), kNotStarted);
}

TEST_F(DowntimeTest, LastsThroughAReleaseButNotThroughARecovery) {
  Put("first", pb::STARTING);
  EXPECT_EQ(After(16s), kUnhealthy);
  Put("first", pb::SHUTDOWN);
  Put("second", pb::STARTING);
  EXPECT_EQ(After(0s), kUnhealthy);
  Put("second", pb::RUNNING);
  EXPECT_EQ(After(1min), "");
  Put("second", pb::SHUTDOWN);
  Put("third", pb::STARTING);
  EXPECT_EQ(After(14s), "");
}

TEST_F(DowntimeTest, IsReportedAtOnceAfterAReboot) {
  Put("old", pb::SHUTDOWN);
  world_.EditTask("old", [](Task& task) {
    task.status.message = conditions::TextOf(conditions::TaskReason::kReboot);
  });
  Put("new", pb::STARTING);
  EXPECT_EQ(After(0s), kUnhealthy);
}

TEST_F(DowntimeTest, IsReportedAtOnceIfAReleaseReplacesAFailedTask) {
  Put("old", pb::FAILED);
  world_.sim().RunFor(5s);
  Put("waiting", pb::SHUTDOWN);
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->set_image("web:2");
  });
  Put("new", pb::PREPARING);
  EXPECT_EQ(After(0s), kNotStarted);
}

TEST_F(DowntimeTest, AnEarlierRebootDoesNotMakeAnUpdateAnOutage) {
  Put("oldest", pb::SHUTDOWN);
  world_.EditTask("oldest", [](Task& task) {
    task.status.message = conditions::TextOf(conditions::TaskReason::kReboot);
  });
  Put("old", pb::RUNNING);
  EXPECT_EQ(After(1h), "");
  world_.EditTask("old", [](Task& task) { task.desired_state = pb::SHUTDOWN; });
  Put("new", pb::READY);
  EXPECT_EQ(After(1s), "");
  Put("old", pb::SHUTDOWN);
  EXPECT_EQ(After(1s), "");
}

TEST_F(DowntimeTest, TheDelayAfterACompletedTaskIsNoDowntime) {
  Put("done", pb::COMPLETE);
  world_.EditTask("done", [](Task& task) {
    auto annotations = std::make_shared<pb::Annotations>();
    (*annotations->mutable_labels())["swarm.may-complete"] = "true";
    task.service_annotations = annotations;
  });
  Put("next", pb::READY);
  EXPECT_EQ(After(1h), "");
}

}  // namespace
}  // namespace swarm::controlapi
