// When `post_start` and `pre_stop` hooks run, and what their failures do to the task.
#include "task_hooks.h"

#include <gmock/gmock.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "rig.h"
#include "swarm/task_access.h"
#include "task_io/stop_request.h"
#include "task_runner.h"

namespace swarm::agent {
namespace {

using conditions::HookProgress;
using testing::ElementsAre;
using testing::HasSubstr;

// The command `hang` never ends. `fail` prints a line and exits with 3. Others exit with 0.
class HookStream final : public TaskStream {
 public:
  HookStream(std::string program, FakeTask& task) : program_(std::move(program)), task_(task) {}
  ~HookStream() override {
    if (program_ == "hang") task_.calls.emplace_back("killed");
  }
  void Read(Function<void(Result<StreamChunk>)> done) noexcept override {
    if (program_ == "hang") return;
    if (!std::exchange(has_printed_, true)) return done(StreamChunk{"no\nway\n", false, false, 0});
    done(StreamChunk{"", false, true, program_ == "fail" ? 3 : 0});
  }
  void Write(std::string /*data*/, Function<void(Status)> /*done*/) noexcept override {}
  void CloseWrite() noexcept override {}

 private:
  const std::string program_;
  FakeTask& task_;
  bool has_printed_ = false;
};

class ControllerWithHooks final : public FakeController, public TaskExec, public UsageSource {
 public:
  ControllerWithHooks(FakeExecutor& executor, FakeTask& task)
      : FakeController(executor, task), fake_(task) {}
  void Exec(ExecOptions options, StreamOpened opened) noexcept override {
    fake_.calls.push_back(options.command[0]);
    opened(std::unique_ptr<TaskStream>(std::make_unique<HookStream>(options.command[0], fake_)));
  }
  void Usage(Function<void(Result<TaskUsage>)> done) noexcept override {
    if (fake_.container) return done(TaskUsage());
    done(Status(Code::kFailedPrecondition, "the task is not running"));
  }

 private:
  FakeTask& fake_;
};

class TaskHooksTest : public testing::Test {
 protected:
  TaskHooksTest() { task_.container.emplace().set_pid(7); }
  ~TaskHooksTest() override { loop_->Stop(); }

  void OnLoop(Function<void()> action, Duration then = 2s) {
    loop_->Post(std::move(action));
    sim_.RunFor(then);
  }
  void Give(model::HookTime time, const std::vector<std::string>& programs) {
    std::vector<model::Hook> hooks;
    hooks.reserve(programs.size());
    for (const std::string& program : programs) hooks.push_back({.command = {program}});
    model::SetHooks(time, hooks, &container_);
  }
  // Also stands for a restart of swarmd.
  void Begin(pb::TaskState state = pb::READY, pb::TaskState desired = pb::RUNNING) {
    OnLoop([&] {
      runner_.reset();
      task_.calls.clear();
      pb::TaskStatus status;
      status.set_state(state);
      const auto hooks = std::make_shared<TaskHooks>(
          TaskHooks::Parts{scope_, Logger(), stored_, [this](HookProgress now) { stored_ = now; },
                           [this] { return is_stored_; }},
          container_);
      const auto changed = [this, step = hooks.get()](const pb::TaskStatus& now) {
        has_run_ = has_run_ || now.state() == pb::RUNNING;
        step->SetState("t", now.state());
      };
      runner_ = std::make_shared<TaskRunner>(
          TaskRunner::Parts{*loop_, loop_, scope_, runtime_.clock(), Logger(), 1s, 1s, "t",
                            TaskSteps{hooks}, false, changed, [](const pb::TaskStatus&) {}},
          std::make_unique<ControllerWithHooks>(executor_, task_), desired, status);
      runner_->Begin();
    });
  }
  void Stop() {
    task_.calls.clear();
    OnLoop([this] { runner_->Stop(); });
  }
  pb::TaskState State() const { return runner_->status().state(); }
  const std::string& Error() const { return runner_->status().err(); }

  Simulation sim_{1};
  Runtime& runtime_ = sim_.AddMachine("node").runtime();
  const std::shared_ptr<Loop> loop_ = runtime_.NewLoop("agent", LoopKind::kShared);
  AsyncScope scope_{loop_, Logger()};
  FakeExecutor executor_;
  FakeTask task_;
  pb::ContainerSpec container_;
  HookProgress stored_ = HookProgress::kNone;
  bool is_stored_ = true;
  bool has_run_ = false;
  std::shared_ptr<TaskRunner> runner_;
};

TEST_F(TaskHooksTest, HooksRunInOrderAndOnceThroughRestartsOfSwarmd) {
  Give(model::HookTime::kPostStart, {"a", "b"});
  Give(model::HookTime::kPreStop, {"c"});
  Begin();
  EXPECT_THAT(task_.calls, ElementsAre("start", "a", "b", "wait"));
  Begin(pb::STARTING);
  EXPECT_THAT(task_.calls, ElementsAre("start", "wait"));
  Stop();
  EXPECT_THAT(task_.calls, ElementsAre("cancel", "c", "shutdown"));
  EXPECT_EQ(Error(), "");
  Begin(pb::RUNNING, pb::SHUTDOWN);
  EXPECT_THAT(task_.calls, ElementsAre("shutdown"));
}

TEST_F(TaskHooksTest, PostStartWaitsForTheProcessButNotForHealthOrTheDisk) {
  Give(model::HookTime::kPostStart, {"a"});
  executor_.automatic = is_stored_ = false;
  task_.container.reset();
  Begin();
  EXPECT_THAT(task_.calls, ElementsAre("start"));
  OnLoop([this] { task_.container.emplace().set_pid(7); });
  EXPECT_THAT(task_.calls, ElementsAre("start", "a"));
  EXPECT_EQ(State(), pb::STARTING);
}

TEST_F(TaskHooksTest, AFailedPostStartFailsTheTask) {
  Give(model::HookTime::kPostStart, {"fail", "b"});
  Begin();
  EXPECT_THAT(task_.calls, ElementsAre("start", "fail", "shutdown"));
  EXPECT_EQ(State(), pb::FAILED);
  EXPECT_EQ(Error(), "post_start hook 1 exited with code 3: no way");
  EXPECT_FALSE(has_run_);
}

TEST_F(TaskHooksTest, TheExitOfATaskCountsMoreThanTheHookThatItEnds) {
  Give(model::HookTime::kPostStart, {"fail"});
  task_.container.reset();
  Begin();
  OnLoop([this] { task_.End(StepResult::Ok()); });
  EXPECT_EQ(State(), pb::COMPLETE);
  EXPECT_THAT(Error(), HasSubstr("exited before post_start"));
}

TEST_F(TaskHooksTest, APostStartThatHangsEndsWithTheTask) {
  Give(model::HookTime::kPostStart, {"hang"});
  Begin();
  EXPECT_EQ(State(), pb::STARTING);
  Stop();
  EXPECT_THAT(task_.calls, ElementsAre("killed", "shutdown"));
}

TEST_F(TaskHooksTest, APostStartThatSwarmdInterruptedRunsAgain) {
  Give(model::HookTime::kPostStart, {"a", "b"});
  stored_ = HookProgress::kPostStartBegun;
  Begin(pb::STARTING);
  EXPECT_THAT(task_.calls, ElementsAre("start", "a", "b", "wait"));
  EXPECT_EQ(State(), pb::RUNNING);
}

TEST_F(TaskHooksTest, AnUnhealthyTaskRunsPreStopOnceThatIsStoredAndFails) {
  Give(model::HookTime::kPreStop, {"c"});
  Begin();
  is_stored_ = false;
  OnLoop([this] { task_.progress(task_io::StopRequest("unhealthy container")); });
  EXPECT_THAT(task_.calls, ElementsAre("start", "wait", "cancel"));
  OnLoop([this] { is_stored_ = true; });
  EXPECT_THAT(task_.calls, ElementsAre("start", "wait", "cancel", "c", "shutdown"));
  EXPECT_EQ(State(), pb::FAILED);
  EXPECT_EQ(Error(), "unhealthy container");
}

TEST_F(TaskHooksTest, APreStopThatHangsOnlyDelaysTheStop) {
  Give(model::HookTime::kPreStop, {"hang", "b"});
  Begin();
  Stop();
  sim_.RunFor(50s);
  EXPECT_EQ(State(), pb::RUNNING);
  sim_.RunFor(10s);
  EXPECT_THAT(task_.calls, ElementsAre("cancel", "hang", "killed", "shutdown"));
  EXPECT_EQ(State(), pb::SHUTDOWN);
  EXPECT_THAT(Error(), HasSubstr("stop_grace_period"));
}

TEST_F(TaskHooksTest, AFailedPreStopIsReportedAndTheTaskStops) {
  Give(model::HookTime::kPreStop, {"fail", "b"});
  Begin();
  Stop();
  EXPECT_THAT(task_.calls, ElementsAre("cancel", "fail", "shutdown"));
  EXPECT_THAT(Error(), HasSubstr("pre_stop hook 1 exited with code 3"));
}

}  // namespace
}  // namespace swarm::agent
