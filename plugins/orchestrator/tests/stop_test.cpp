// A stopped service runs nothing, in every mode and under every leader, and starts again as it was.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "model/service.h"
#include "orchestrator_world.h"
#include "slots/stops.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

using namespace std::chrono_literals;

class StoppedServiceTest : public testing::Test {
 protected:
  StoppedServiceTest() {
    world_.AddCluster();
    world_.AddNode("n1");
    world_.AddNode("n2");
  }

  void Add(Mode mode, pb::RestartPolicy::RestartCondition condition) {
    world_.AddService("web", 2, [&](pb::Service& service) {
      pb::ServiceSpec& spec = *service.mutable_spec();
      if (mode == Mode::kGlobal) spec.mutable_global();
      if (mode == Mode::kGlobalJob) spec.mutable_global_job();
      if (mode == Mode::kReplicatedJob) {
        spec.mutable_replicated_job()->set_max_concurrent(2);
        spec.mutable_replicated_job()->set_total_completions(2);
      }
      if (IsJob(mode)) service.mutable_job_status()->mutable_last_execution()->set_seconds(1);
      PolicyOf(service).set_condition(condition);
    });
    StartOrchestrator(world_);
    Settle();
  }

  void SetStopped(bool stopped) {
    world_.Write([&](Transaction& tx) {
      return slots::SetStopped(tx, *tx.Get<pb::Service>("web"), stopped);
    });
  }

  void ChangeLeader() {
    world_.Stop();
    StartOrchestrator(world_);
  }

  // Acts as the nodes do, until nothing changes any more.
  void Settle() {
    for (int round = 0; round < 3; ++round) {
      world_.sim().RunFor(10s);
      for (const TaskPtr& task : world_.Tasks("web")) {
        if (IsTerminal(task->status.state) || task->desired_state == pb::READY) continue;
        world_.EditTask(task->id, [](Task& changed) {
          changed.status.state = IsWanted(changed) ? pb::RUNNING : pb::SHUTDOWN;
          changed.status.container = std::make_shared<TaskContainerStatus>();
        });
      }
    }
  }

  std::vector<TaskPtr> Live() {
    std::vector<TaskPtr> tasks = world_.Tasks("web");
    std::erase_if(tasks, [](const TaskPtr& task) { return IsTerminal(task->status.state); });
    return tasks;
  }

  void Exit(const std::string& id) {
    world_.EditTask(id, [now = ToTaskTime(world_.runtime().clock().Now())](Task& task) {
      task.status.state = pb::FAILED;
      task.status.timestamp = now;
    });
  }

  void AnnounceSignal() {
    for (const TaskPtr& task : Live()) {
      world_.EditTask(task->id, [now = world_.runtime().clock().Now()](Task& changed) {
        slots::NoteSignal(now, &changed);
      });
    }
  }

  bool IsStopped() { return model::Of(*world_.Service("web")).IsStopped(); }

  World world_;
};

class StoppedModesTest : public StoppedServiceTest, public testing::WithParamInterface<Mode> {};

INSTANTIATE_TEST_SUITE_P(Modes, StoppedModesTest,
                         testing::Values(Mode::kReplicated, Mode::kGlobal, Mode::kReplicatedJob,
                                         Mode::kGlobalJob));

TEST_P(StoppedModesTest, RunsNothingThroughNewLeadersAndNodes) {
  Add(GetParam(), pb::RestartPolicy::ANY);
  ASSERT_EQ(Live().size(), 2U);
  SetStopped(true);
  ChangeLeader();
  Settle();
  world_.AddNode("n3");
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->set_image("next");
  });
  ChangeLeader();
  Settle();
  EXPECT_EQ(Live().size(), 0U);
  EXPECT_EQ(world_.Tasks("web").size(), 2U) << "the ended tasks have the logs";
}

TEST_P(StoppedModesTest, StartsAgainWhateverTheRestartPolicySays) {
  Add(GetParam(), pb::RestartPolicy::NONE);
  SetStopped(true);
  Settle();
  ASSERT_EQ(Live().size(), 0U);
  world_.Stop();
  SetStopped(false);
  StartOrchestrator(world_);
  Settle();
  EXPECT_EQ(Live().size(), 2U);
}

TEST_P(StoppedModesTest, TheNextLeaderFinishesAStop) {
  Add(GetParam(), pb::RestartPolicy::ANY);
  world_.Stop();
  SetStopped(true);
  world_.Write([id = Live()[0]->id](Transaction& tx) { return slots::Vacate(tx, id); });
  Exit(Live()[1]->id);
  StartOrchestrator(world_);
  Settle();
  EXPECT_EQ(Live().size(), 0U);
  EXPECT_EQ(world_.Tasks("web").size(), 2U);
}

TEST_P(StoppedModesTest, ASignalThatEndsAllTasksStopsTheService) {
  Add(GetParam(), pb::RestartPolicy::ANY);
  AnnounceSignal();
  Exit(Live()[0]->id);
  world_.sim().RunFor(6s);
  ASSERT_EQ(Live().size(), 1U);
  EXPECT_FALSE(IsStopped());
  world_.Stop();
  Exit(Live()[0]->id);
  StartOrchestrator(world_);
  Settle();
  EXPECT_TRUE(IsStopped());
  EXPECT_EQ(Live().size(), 0U);
}

TEST_F(StoppedServiceTest, ATaskThatHasSurvivedASignalIsRestartedAfterALaterCrash) {
  Add(Mode::kReplicated, pb::RestartPolicy::ANY);
  AnnounceSignal();
  world_.sim().RunFor(1min);
  Exit(Live()[0]->id);
  Settle();
  EXPECT_EQ(Live().size(), 2U);
}

TEST_F(StoppedServiceTest, StopsATaskThatAnotherComponentCreates) {
  Add(Mode::kReplicated, pb::RestartPolicy::ANY);
  SetStopped(true);
  world_.AddTask("moved", "web", [](Task& task) { task.slot = 1; });
  world_.sim().RunFor(1s);
  EXPECT_EQ(world_.GetTask("moved")->desired_state, pb::SHUTDOWN);
}

TEST_F(StoppedServiceTest, KeepsTheNumbersOfItsSlots) {
  world_.AddTask("third", "web", [](Task& task) { task.slot = 3; });
  world_.AddTask("fifth", "web", [](Task& task) { task.slot = 5; });
  Add(Mode::kReplicated, pb::RestartPolicy::ANY);
  SetStopped(true);
  Settle();
  SetStopped(false);
  Settle();
  std::set<std::uint64_t> numbers;
  for (const TaskPtr& task : Live()) numbers.insert(task->slot);
  EXPECT_EQ(numbers, (std::set<std::uint64_t>{3, 5}));
}

TEST_F(StoppedServiceTest, StartsWithTheDefinitionThatItGotMeanwhile) {
  Add(Mode::kReplicated, pb::RestartPolicy::ANY);
  SetStopped(true);
  Settle();
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->set_image("next");
    option::kStopped.Erase(spec.mutable_annotations()->mutable_labels());
  });
  world_.sim().RunFor(1s);
  ASSERT_EQ(Live().size(), 2U);
  for (const TaskPtr& task : Live()) EXPECT_EQ(task->spec->container().image(), "next");
}

TEST_F(StoppedServiceTest, AfterAPausedUpdateASlotStartsWithWhatItRan) {
  Add(Mode::kReplicated, pb::RestartPolicy::ANY);
  world_.Stop();
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->set_image("broken");
  });
  world_.Write([](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("web"));
    service->mutable_update_status()->set_state(pb::UpdateStatus::PAUSED);
    return tx.Update(std::move(service));
  });
  StartOrchestrator(world_);
  SetStopped(true);
  Settle();
  SetStopped(false);
  Settle();
  ASSERT_EQ(Live().size(), 2U);
  for (const TaskPtr& task : Live()) EXPECT_EQ(task->spec->container().image(), "image");
}

TEST_F(StoppedServiceTest, ASignalDoesNotFailAnUpdate) {
  Add(Mode::kReplicated, pb::RestartPolicy::ANY);
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->set_image("new");
    spec.mutable_update()->mutable_monitor()->set_seconds(3600);
  });
  Settle();
  Settle();
  ASSERT_EQ(world_.Service("web")->update_status().state(), pb::UpdateStatus::UPDATING);
  AnnounceSignal();
  for (const TaskPtr& task : Live()) Exit(task->id);
  Settle();
  EXPECT_NE(world_.Service("web")->update_status().state(), pb::UpdateStatus::PAUSED);
  SetStopped(false);
  Settle();
  ASSERT_EQ(Live().size(), 2U);
  for (const TaskPtr& task : Live()) EXPECT_EQ(task->spec->container().image(), "new");
}

TEST_F(StoppedServiceTest, ARestartIsNotMonitored) {
  Add(Mode::kReplicated, pb::RestartPolicy::ANY);
  world_.RunTasks();
  world_.UpdateService("web",
                       [](pb::ServiceSpec& spec) { spec.mutable_task()->set_force_update(1); });
  EXPECT_TRUE(world_.Until(
      [&] { return world_.Service("web")->update_status().state() == pb::UpdateStatus::COMPLETED; },
      4s));
}

}  // namespace
}  // namespace swarm::orchestrator
