// Tests the verdicts on the health of services, read through a Monitor, in virtual time.
#include "task_counts/verdict.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "fakes/world.h"
#include "model/service.h"
#include "support/counting_store.h"
#include "swarm/times.h"
#include "task_counts/monitor.h"
#include "task_counts/tally.h"

namespace swarm::task_counts {
namespace {

using namespace std::chrono_literals;

std::string Text(const Verdict& verdict) {
  return std::string(StateName(verdict.state)) + " " + std::to_string(verdict.counts.running) +
         "/" + std::to_string(verdict.counts.wanted) +
         (verdict.reason.empty() ? "" : ": " + verdict.reason);
}

class VerdictTest : public testing::Test {
 protected:
  VerdictTest() {
    world_.AddNode("a");
    world_.AddNode("b");
  }

  void AddService(std::uint64_t replicas, const std::function<void(pb::ServiceSpec&)>& edit = {}) {
    world_.AddService("s", replicas, [&](pb::Service& service) {
      if (edit) edit(*service.mutable_spec());
    });
    // The first query starts the tally.
    ReadVerdict();
  }
  // The tasks are named t1, t2 and so on, and each is a second younger than the one before.
  void Add(std::uint64_t slot, pb::TaskState state, const std::string& error = "",
           const std::string& node = "a") {
    world_.sim().RunFor(1s);
    const std::string id = "t" + std::to_string(++tasks_);
    const auto service = world_.Service("s");
    world_.AddTask(id, "s", [&](Task& task) {
      task.slot = slot;
      task.node_id = node;
      task.status.err = error;
      if (IsTerminal(state)) task.desired_state = pb::SHUTDOWN;
      if (!model::Of(service->spec()).IsJob()) return;
      auto extras = std::make_shared<TaskExtras>();
      extras->has_job_iteration = true;
      extras->job_iteration = service->job_status().job_iteration().index();
      task.extras = std::move(extras);
    });
    world_.SetState(id, state);
  }
  void ForceUpdate() {
    world_.UpdateService("s", [](pb::ServiceSpec& spec) {
      spec.mutable_task()->set_force_update(spec.task().force_update() + 1);
    });
  }
  void SetUpdate(pb::UpdateStatus::UpdateState state) {
    world_.Write([&](Transaction& tx) {
      auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("s"));
      pb::UpdateStatus& status = *service->mutable_update_status();
      if (!status.has_started_at())
        SetTimestamp(world_.runtime().clock().Now(), status.mutable_started_at());
      status.set_state(state);
      return tx.Update(std::move(service));
    });
  }
  void SetDown(const std::string& id) {
    world_.EditNode(id,
                    [](pb::Node& node) { node.mutable_status()->set_state(pb::NodeStatus::DOWN); });
  }

  Verdict ReadVerdict() {
    std::vector<Verdict> out;
    monitor_->Read({"s", "gone"}, [&out](std::vector<Verdict> read) { out = std::move(read); });
    world_.sim().Settle();
    EXPECT_EQ(out.size(), 1U);
    return out.at(0);
  }
  std::string Now() { return Text(ReadVerdict()); }

  fakes::World world_;
  test::CountingStore store_{world_.store()};
  const std::unique_ptr<Monitor> monitor_ = MakeMonitor(store_, world_.runtime());
  int tasks_ = 0;
};

TEST_F(VerdictTest, TasksOnANodeThatIsDownAreMissing) {
  AddService(2);
  EXPECT_EQ(Now(), "starting 0/2");
  Add(1, pb::RUNNING);
  Add(2, pb::RUNNING, "", "b");
  store_.TakeCount();
  EXPECT_EQ(Now(), "running 2/2");
  EXPECT_EQ(store_.TakeCount(), 0U);
  SetDown("b");
  EXPECT_EQ(ReadVerdict().counts.missing, 1U);
  Add(2, pb::PENDING, "no suitable node", "");
  EXPECT_EQ(Now(), "failing 1/2: no suitable node");
}

TEST_F(VerdictTest, ACrashLoopIsCountedPerSlotAndEndsWithTimeOrAnUpdate) {
  AddService(2);
  for (const std::uint64_t slot : {1U, 2U}) {
    Add(slot, pb::FAILED, "exit 1");
    Add(slot, pb::RUNNING);
  }
  EXPECT_EQ(Now(), "running 2/2");
  const auto end = [this](const std::string& id) {
    world_.SetState(id, pb::COMPLETE);
    Add(2, pb::RUNNING);
  };
  const std::string loop = std::string("failing 2/2: keeps crashing: ") + kEndsUnasked;
  end("t4");
  EXPECT_EQ(Now(), loop);
  world_.sim().RunFor(3min);
  EXPECT_EQ(Now(), "running 2/2");
  end("t5");
  world_.sim().RunFor(3min);
  EXPECT_EQ(Now(), loop) << "three failures within ten minutes are a crash loop";
  ForceUpdate();
  EXPECT_EQ(Now(), "updating 2/2");
}

TEST_F(VerdictTest, ACrashLoopNamesTheExitCode) {
  AddService(1);
  for (int i = 0; i < 4; ++i) Add(1, pb::FAILED, "task: non-zero exit (137): out of memory");
  Add(1, pb::RUNNING);
  EXPECT_EQ(Now(), "failing 1/1: keeps crashing (exit code 137): out of memory");
}

TEST_F(VerdictTest, AFastCrashLoopEndsOnceATaskHasRunForAWhile) {
  AddService(1);
  for (int i = 0; i < 4; ++i) Add(1, pb::FAILED, "exit 1");
  Add(1, pb::RUNNING);
  world_.sim().RunFor(40s);
  EXPECT_EQ(Now(), "failing 1/1: keeps crashing: exit 1");
  world_.sim().RunFor(10s);
  EXPECT_EQ(Now(), "running 1/1");
}

TEST_F(VerdictTest, FailedSuccessorsOfAStableTaskAreNoCrashLoop) {
  AddService(1);
  Add(1, pb::RUNNING);
  world_.sim().RunFor(1min);
  for (int i = 0; i < 3; ++i) Add(1, pb::REJECTED, "no such file");
  EXPECT_EQ(Now(), "running 1/1");
}

TEST_F(VerdictTest, AGlobalServiceFailsAsLongAsANodeLacksItsTask) {
  AddService(0, [](pb::ServiceSpec& spec) { spec.mutable_global(); });
  Add(0, pb::RUNNING);
  Add(0, pb::FAILED, "exit 1", "b");
  world_.sim().RunFor(1h);
  EXPECT_EQ(Now(), "failing 1/2: exit 1");
  EXPECT_EQ(ReadVerdict().counts.missing, 1U);
  world_.EditNode(
      "b", [](pb::Node& node) { node.mutable_spec()->set_availability(pb::NodeSpec::DRAIN); });
  EXPECT_EQ(Now(), "running 1/1");
}

TEST_F(VerdictTest, AGlobalServiceLacksNothingWhileItsOldTasksServe) {
  AddService(0, [](pb::ServiceSpec& spec) { spec.mutable_global(); });
  Add(0, pb::RUNNING);
  Add(0, pb::RUNNING, "", "b");
  ForceUpdate();
  SetUpdate(pb::UpdateStatus::UPDATING);
  Add(0, pb::PREPARING);
  EXPECT_EQ(Now(), "updating 2/2");
  EXPECT_EQ(ReadVerdict().counts.missing, 0U);
  Add(0, pb::REJECTED, "no such image", "b");
  SetUpdate(pb::UpdateStatus::PAUSED);
  EXPECT_EQ(Now(), "paused 2/2: the update is paused: no such image");
}

TEST_F(VerdictTest, AJobIsJudgedByItsNewestRun) {
  AddService(0, [](auto& spec) { spec.mutable_replicated_job()->set_total_completions(1); });
  for (int i = 0; i < 3; ++i) Add(0, pb::FAILED, "exit 1");
  Add(0, pb::COMPLETE);
  EXPECT_EQ(Now(), "complete 0/1");
  ForceUpdate();
  EXPECT_EQ(Now(), "starting 0/1");
  Add(0, pb::FAILED, "exit 2");
  world_.sim().RunFor(24h);
  EXPECT_EQ(Now(), "failing 0/1: exit 2");
  EXPECT_EQ(ReadVerdict().counts.missing, 0U);
}

TEST_F(VerdictTest, AGivenUpSlotIsFoundBehindManyNewerFailures) {
  AddService(0, [](auto& spec) { spec.mutable_replicated_job()->set_total_completions(21); });
  Add(0, pb::FAILED, "exit 1");
  for (std::uint64_t slot = 1; slot <= 20; ++slot) {
    Add(slot, pb::FAILED, "exit 2");
    Add(slot, pb::COMPLETE);
  }
  EXPECT_EQ(Now(), "failing 0/21: exit 1");
  EXPECT_EQ(ReadVerdict().given_up, world_.GetTask("t1"));
  Add(0, pb::READY);
  EXPECT_EQ(ReadVerdict().given_up, nullptr);
}

TEST_F(VerdictTest, AOneOffJobNeverCountsAsFailing) {
  AddService(0, [](pb::ServiceSpec& spec) {
    spec.mutable_replicated_job()->set_total_completions(1);
    (*spec.mutable_annotations()->mutable_labels())["swarm.run-of"] = "web";
  });
  Add(0, pb::PENDING, "no suitable node", "");
  EXPECT_EQ(Now(), "starting 0/1");
  world_.SetState("t1", pb::FAILED);
  EXPECT_EQ(Now(), "stopped 0/1");
}

TEST_F(VerdictTest, ACompletedServiceMissesNoTaskUntilOneFails) {
  AddService(1, [](pb::ServiceSpec& spec) {
    (*spec.mutable_annotations()->mutable_labels())["swarm.may-complete"] = "true";
  });
  Add(1, pb::COMPLETE);
  Add(1, pb::COMPLETE);
  EXPECT_EQ(Now(), "complete 0/1");
  EXPECT_EQ(ReadVerdict().counts, (Counts{.wanted = 1, .completed = 1}));
  Add(1, pb::FAILED, "exit 1");
  EXPECT_EQ(ReadVerdict().counts, (Counts{.wanted = 1, .missing = 1}));
}

TEST_F(VerdictTest, AFailedUpdateNamesItsFirstFailureWhileTheOldTaskServes) {
  AddService(1, [](auto& spec) { spec.mutable_task()->mutable_container()->add_env("PIN=12"); });
  Add(1, pb::FAILED, "long ago");
  Add(1, pb::RUNNING);
  world_.sim().RunFor(1s);
  ForceUpdate();
  EXPECT_EQ(Now(), "updating 1/1");
  SetUpdate(pb::UpdateStatus::UPDATING);
  Add(1, pb::FAILED, "wrong PIN=12");
  SetUpdate(pb::UpdateStatus::PAUSED);
  EXPECT_EQ(Now(), "paused 1/1: the update is paused: wrong PIN=<hidden>");
  SetUpdate(pb::UpdateStatus::COMPLETED);
  EXPECT_EQ(Now(), "failing 1/1: wrong PIN=<hidden>");
  Add(1, pb::FAILED, "later");
  ForceUpdate();
  world_.Write([](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("s"));
    service->mutable_spec()->mutable_task()->clear_force_update();
    service->mutable_update_status()->set_state(pb::UpdateStatus::ROLLBACK_COMPLETED);
    service->mutable_update_status()->mutable_started_at()->set_seconds(
        tx.GetTask("t3")->created_at.seconds - 1);
    return tx.Update(std::move(service));
  });
  EXPECT_EQ(Now(), "running 1/1");
  EXPECT_EQ(ReadVerdict().task->id, "t3");
}

TEST_F(VerdictTest, APauseIsOverOnceAllTasksAreCurrent) {
  AddService(1);
  SetUpdate(pb::UpdateStatus::PAUSED);
  Add(1, pb::FAILED, "exit 1");
  EXPECT_EQ(Now(), "failing 0/1: the update is paused: exit 1");
  Add(1, pb::RUNNING);
  EXPECT_EQ(Now(), "running 1/1");
}

TEST_F(VerdictTest, TasksThatDifferOnlyInPlacementAreNotOutdated) {
  AddService(1);
  Add(1, pb::RUNNING);
  world_.UpdateService("s", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_placement()->add_constraints("node.hostname==a");
  });
  EXPECT_EQ(Now(), "running 1/1");
}

TEST_F(VerdictTest, AWatcherIsNotifiedOfTasksNodesExpiredFailuresAndRemovals) {
  AddService(1);
  std::map<std::string, std::string> heard;
  int calls = 0;
  auto watch = monitor_->Watch([&](const Changes& changes) {
    ++calls;
    for (const Verdict& verdict : changes.verdicts) heard[verdict.service->id()] = Text(verdict);
    for (const std::string& id : changes.removed) heard[id] = "removed";
  });
  const auto after = [&](Duration time) {
    world_.sim().RunFor(time);
    return heard["s"];
  };
  EXPECT_EQ(after(1s), "starting 0/1");
  Add(1, pb::FAILED, "x");
  Add(1, pb::FAILED, "x");
  Add(1, pb::RUNNING);
  EXPECT_EQ(after(1s), "failing 1/1: keeps crashing: x");
  EXPECT_EQ(after(3min), "running 1/1");
  calls = 0;
  after(1h);
  EXPECT_EQ(calls, 0);
  SetDown("a");
  EXPECT_EQ(after(1s), "starting 0/1");
  world_.RemoveService("s");
  EXPECT_EQ(after(1s), "removed");
  watch.reset();
  AddService(1);
  EXPECT_EQ(after(1s), "removed");
}

}  // namespace
}  // namespace swarm::task_counts
