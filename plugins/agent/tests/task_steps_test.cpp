// When a task's runner calls the steps, and what it does while they wait or after they fail.
#include <gmock/gmock.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "rig.h"
#include "task_output/removes_at_stop.h"
#include "task_runner.h"

namespace swarm::agent {
namespace {

using testing::ElementsAre;

// Notes its calls among those of the controller. A hook that has an entry in `held` waits for the
// test to call that entry.
class ScriptedStep final : public TaskStep {
 public:
  ScriptedStep(std::string name, FakeTask& task) : name_(std::move(name)), task_(task) {}

  Async<Status> AfterStart(TaskRunner& /*task*/) override { return Note("started"); }
  Async<Status> BeforeStop(TaskRunner& /*task*/) override { return Note("stopping"); }
  Async<Status> AfterExit(TaskRunner& /*task*/) override { return Note("exited"); }
  Async<Status> BeforeRemoval(TaskRunner& /*task*/) override { return Note("removing"); }

  std::map<std::string, std::function<void(Status)>> held;

 private:
  Async<Status> Note(std::string hook) {
    task_.calls.push_back(name_ + " " + hook);
    if (!held.contains(hook)) co_return {};
    const Future<Status> released;
    held[hook] = released.Callback();
    co_return co_await released;
  }

  const std::string name_;
  FakeTask& task_;
};

class ControllerThatRemovesAtStop final : public FakeController, public task_output::RemovesAtStop {
 public:
  using FakeController::FakeController;
};

class TaskStepsTest : public testing::Test {
 protected:
  ~TaskStepsTest() override { loop_->Stop(); }

  void OnLoop(Function<void()> action) {
    loop_->Post(std::move(action));
    sim_.Settle();
  }
  template <class Fake = FakeController>
  void Begin(pb::TaskState state = pb::READY) {
    pb::TaskStatus status;
    status.set_state(state);
    const auto ignore = [](const pb::TaskStatus&) {};
    runner_ = std::make_shared<TaskRunner>(
        TaskRunner::Parts{*loop_, loop_, scope_, runtime_.clock(), Logger(), 1s, 1s, "t",
                          TaskSteps{first_, second_}, false, ignore, ignore},
        std::make_unique<Fake>(executor_, task_), pb::RUNNING, status);
    OnLoop([this] { runner_->Begin(); });
  }
  void Desire(pb::TaskState desired) {
    task_.calls.clear();
    OnLoop([&] { runner_->Update(std::make_unique<pb::Task>(MakeTask("t", desired))); });
  }
  void Close(bool remove) {
    task_.calls.clear();
    OnLoop([&] { runner_->Close(remove, [] {}); });
  }
  void Release(ScriptedStep& step, const std::string& hook, const Status& status = {}) {
    task_.calls.clear();
    OnLoop([&] { step.held.at(hook)(status); });
  }
  pb::TaskState State() const { return runner_->status().state(); }

  Simulation sim_{1};
  Runtime& runtime_ = sim_.AddMachine("node").runtime();
  const std::shared_ptr<Loop> loop_ = runtime_.NewLoop("agent", LoopKind::kShared);
  AsyncScope scope_{loop_, Logger()};
  FakeExecutor executor_;
  FakeTask task_;
  const std::shared_ptr<ScriptedStep> first_ = std::make_shared<ScriptedStep>("a", task_);
  const std::shared_ptr<ScriptedStep> second_ = std::make_shared<ScriptedStep>("b", task_);
  std::shared_ptr<TaskRunner> runner_;
};

TEST_F(TaskStepsTest, EachHookRunsOnceInATasksLife) {
  Begin();
  EXPECT_THAT(task_.calls, ElementsAre("start", "a started", "b started", "wait"));
  Desire(pb::RUNNING);
  EXPECT_THAT(task_.calls, ElementsAre("cancel", "wait"));
  Desire(pb::SHUTDOWN);
  EXPECT_THAT(task_.calls, ElementsAre("cancel", "b stopping", "a stopping", "shutdown", "a exited",
                                       "b exited"));
  Close(true);
  EXPECT_THAT(task_.calls, ElementsAre("a removing", "b removing", "remove"));
  EXPECT_TRUE(task_.closed);
}

TEST_F(TaskStepsTest, ATaskIsRunningOnlyAfterItsSteps) {
  first_->held["started"];
  Begin();
  EXPECT_EQ(State(), pb::STARTING);
  Release(*first_, "started");
  EXPECT_THAT(task_.calls, ElementsAre("b started", "wait"));
  EXPECT_EQ(State(), pb::RUNNING);
}

TEST_F(TaskStepsTest, ATaskFromBeforeARestartPassesAfterStartAgain) {
  Begin(pb::RUNNING);
  EXPECT_THAT(task_.calls, ElementsAre("a started", "b started", "wait"));
}

TEST_F(TaskStepsTest, AFailureAfterTheStartStopsTheTaskAndFailsIt) {
  first_->held["started"];
  Begin();
  Release(*first_, "started", {Code::kUnknown, "no luck"});
  EXPECT_THAT(task_.calls,
              ElementsAre("b stopping", "a stopping", "shutdown", "a exited", "b exited"));
  EXPECT_EQ(State(), pb::FAILED);
  EXPECT_EQ(runner_->status().err(), "no luck");
}

TEST_F(TaskStepsTest, AStopCancelsAfterStart) {
  first_->held["started"];
  Begin();
  Desire(pb::SHUTDOWN);
  Release(*first_, "started", {Code::kUnknown, "too late"});
  EXPECT_THAT(task_.calls, ElementsAre());
  EXPECT_EQ(State(), pb::SHUTDOWN);
}

TEST_F(TaskStepsTest, AFailureBeforeTheStopDoesNotPreventIt) {
  second_->held["stopping"];
  Begin();
  Desire(pb::SHUTDOWN);
  EXPECT_EQ(State(), pb::RUNNING);
  Release(*second_, "stopping", {Code::kUnknown, "no luck"});
  EXPECT_THAT(task_.calls, ElementsAre("a stopping", "shutdown", "a exited", "b exited"));
  EXPECT_EQ(State(), pb::SHUTDOWN);
}

TEST_F(TaskStepsTest, AnAgentThatStopsDoesNotWaitForBeforeStop) {
  second_->held["stopping"];
  Begin();
  Desire(pb::SHUTDOWN);
  Close(false);
  EXPECT_TRUE(task_.closed);
  Release(*second_, "stopping");
  EXPECT_THAT(task_.calls, ElementsAre());
}

TEST_F(TaskStepsTest, AStopThatRemovesTheTaskWaitsForBeforeRemoval) {
  second_->held["removing"];
  Begin<ControllerThatRemovesAtStop>();
  Desire(pb::REMOVE);
  EXPECT_THAT(task_.calls, ElementsAre("cancel", "b stopping", "a stopping", "shutdown",
                                       "a removing", "b removing"));
  EXPECT_EQ(task_.updates.back().desired_state(), pb::SHUTDOWN);
  Release(*second_, "removing");
  EXPECT_THAT(task_.calls, ElementsAre("shutdown", "a exited", "b exited"));
  EXPECT_EQ(task_.updates.back().desired_state(), pb::REMOVE);
}

TEST_F(TaskStepsTest, TheControllerStaysWhileBeforeRemovalUsesIt) {
  second_->held["removing"];
  Begin<ControllerThatRemovesAtStop>();
  Desire(pb::REMOVE);
  Close(false);
  EXPECT_FALSE(task_.closed);
  Release(*second_, "removing");
  EXPECT_TRUE(task_.closed);
}

}  // namespace
}  // namespace swarm::agent
