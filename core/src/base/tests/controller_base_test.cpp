// What ControllerBase promises to the agent and to authors of executors, on virtual time.
#include "swarm/controller_base.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "swarm/simulation.h"

namespace swarm {
namespace {

using namespace std::chrono_literals;
using Operation = void (Controller::*)(StepDone);

StepResult ExitOf(int code) {
  StepResult result;
  result.exit_code = code;
  return result;
}

// A controller whose operations run the test's script, and record that they were called.
class ScriptedController final : public ControllerBase {
 public:
  ScriptedController(std::shared_ptr<Loop> loop, std::string& trace)
      : ControllerBase(std::move(loop)), trace_(trace) {}

  using ControllerBase::End;
  using ControllerBase::Post;
  using ControllerBase::Resume;
  using ControllerBase::SetStatus;
  using ControllerBase::SetTimer;

  Status Update(const pb::Task&) noexcept override { return Status::Ok(); }

  // Called by each operation. If null, the operation continues until the test ends it.
  Function<void()> script;

 private:
  void OnPrepare() override { Run("prepare"); }
  void OnStart() override { Run("start"); }
  void OnWait() override { Run("wait"); }
  void OnShutdown() override { Run("shutdown"); }
  void OnTerminate() override { Run("terminate"); }
  void OnRemove() override { Run("remove"); }
  void OnInterrupt() override {
    trace_ += "interrupt;";
    // The operation has already ended, so this End must have no effect.
    End(ExitOf(99));
  }
  void Run(const char* name) {
    trace_ += std::string(name) + ";";
    if (script) script();
  }

  std::string& trace_;
};

class ControllerBaseTest : public testing::Test {
 protected:
  // Writes "LABEL=exit code" or "LABEL=status code" when the operation ends.
  StepDone TraceResult(const std::string& label) {
    return [this, label](const StepResult& result) {
      trace_ += label + "=" +
                (result.exit_code ? std::to_string(*result.exit_code)
                                  : std::string(CodeName(result.status.code()))) +
                ";";
    };
  }
  Function<void()> TraceClosed() {
    return [this] { trace_ += "closed;"; };
  }
  // Settles the simulation, and returns the trace since the last call.
  std::string Settled() {
    simulation_.Settle();
    return std::exchange(trace_, "");
  }

  std::string trace_;
  Simulation simulation_{1};
  std::shared_ptr<Loop> loop_ =
      simulation_.AddMachine("node").runtime().NewLoop("executor", LoopKind::kShared);
  std::unique_ptr<ScriptedController> task_ = std::make_unique<ScriptedController>(loop_, trace_);
};

TEST_F(ControllerBaseTest, EachOperationCallsItsFunctionAndEndsWithItsResult) {
  const std::map<std::string, Operation> operations = {
      {"prepare", &Controller::Prepare},     {"start", &Controller::Start},
      {"wait", &Controller::Wait},           {"shutdown", &Controller::Shutdown},
      {"terminate", &Controller::Terminate}, {"remove", &Controller::Remove}};
  task_->script = [this] { task_->End(ExitOf(3)); };
  for (const auto& [name, operation] : operations) {
    ((*task_).*operation)(TraceResult("done"));
    EXPECT_EQ(trace_, "") << "nothing runs inside the call";
    EXPECT_EQ(Settled(), name + ";done=3;");
  }
}

// Delivers the result, Cancel and Close in every order. The first of them ends the operation.
TEST_F(ControllerBaseTest, WhateverComesFirstEndsTheOperationOnce) {
  std::vector<std::string> order = {"cancel", "close", "result"};
  do {
    task_ = std::make_unique<ScriptedController>(loop_, trace_);
    Function<void(int)> answer;
    task_->script = [&] { answer = task_->Resume([this](int code) { task_->End(ExitOf(code)); }); };
    task_->Wait(TraceResult("wait"));
    ASSERT_EQ(Settled(), "wait;");
    for (const std::string& event : order) {
      if (event == "result") answer(7);
      if (event == "cancel") task_->Cancel();
      if (event == "close") task_->Close(TraceClosed());
    }
    const std::string expected =
        order[0] == "result" ? "wait=7;closed;" : "interrupt;wait=Canceled;closed;";
    EXPECT_EQ(Settled(), expected) << order[0] << ", " << order[1] << ", " << order[2];
  } while (std::next_permutation(order.begin(), order.end()));
}

// The result, Cancel and Close come from separate loops, at moments that may coincide.
TEST(ControllerBaseRaceTest, AnOperationEndsOnceInEverySchedule) {
  int results = 0;
  int cancels = 0;
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    Simulation simulation(seed);
    Runtime& runtime = simulation.AddMachine("node").runtime();
    const std::shared_ptr<Loop> loop = runtime.NewLoop("executor", LoopKind::kShared);
    const auto agent = runtime.NewLoop("agent", LoopKind::kShared);
    const auto engine = runtime.NewLoop("engine", LoopKind::kShared);
    std::string trace;
    auto task = std::make_unique<ScriptedController>(loop, trace);
    const auto moment = [&] { return std::chrono::milliseconds(simulation.random().Below(3)); };
    std::unique_ptr<Timer> answer;
    task->script = [&] {
      answer = engine->After(moment(), task->Resume([&] { task->End(ExitOf(0)); }));
    };
    int ended = 0;
    bool closed = false;
    task->Wait([&](const StepResult& result) {
      EXPECT_FALSE(closed);
      ++ended;
      ++(result.status.ok() ? results : cancels);
    });
    const auto cancel = agent->After(moment(), [&] { task->Cancel(); });
    const auto close = agent->After(3ms, [&] {
      task->Close([&] {
        closed = true;
        // Destroy the controller on the agent's loop, as the agent does.
        agent->Post([&] { task.reset(); });
      });
    });
    ASSERT_TRUE(simulation.RunUntil([&] { return task == nullptr; }, 1s)) << "seed " << seed;
    simulation.RunFor(1s);
    EXPECT_EQ(ended, 1) << "seed " << seed;
  }
  EXPECT_GT(results, 50);
  EXPECT_GT(cancels, 50);
}

TEST_F(ControllerBaseTest, ALateCallbackDoesNotEndTheNextOperation) {
  Function<void()> late;
  task_->script = [&] {
    if (!late) late = task_->Resume([this] { task_->End(ExitOf(1)); });
  };
  task_->Start(TraceResult("start"));
  task_->Cancel();
  task_->Shutdown(TraceResult("shutdown"));
  EXPECT_EQ(Settled(), "start;interrupt;start=Canceled;shutdown;");
  late();
  EXPECT_EQ(Settled(), "");
  task_->Close(TraceClosed());
  EXPECT_EQ(Settled(), "interrupt;shutdown=Canceled;closed;");
  task_.reset();
  late();
  EXPECT_EQ(Settled(), "");
}

TEST_F(ControllerBaseTest, ACallbackMayComeRepeatedly) {
  int left = 3;
  Function<void(std::unique_ptr<int>)> changed;
  task_->script = [&] {
    changed = task_->Resume([&](std::unique_ptr<int> by) {
      left -= *by;
      if (left == 0) task_->End(ExitOf(0));
    });
  };
  task_->Wait(TraceResult("wait"));
  EXPECT_EQ(Settled(), "wait;");
  for (int i = 0; i < 5; ++i) changed(std::make_unique<int>(1));
  EXPECT_EQ(Settled(), "wait=0;");
  EXPECT_EQ(left, 0);
}

TEST_F(ControllerBaseTest, CancelWithoutAnOperationDoesNothing) {
  task_->Cancel();
  task_->Wait(TraceResult("wait"));
  EXPECT_EQ(Settled(), "wait;");
}

TEST_F(ControllerBaseTest, ANewOperationInterruptsTheOneUnderWay) {
  task_->Wait(TraceResult("wait"));
  task_->Remove(TraceResult("remove"));
  EXPECT_EQ(Settled(), "wait;interrupt;wait=Canceled;remove;");
}

TEST_F(ControllerBaseTest, AnOperationHasOneTimerWhichEndsWithIt) {
  task_->script = [this] {
    task_->SetTimer(1s, [this] { trace_ += "first;"; });
    task_->SetTimer(2s, [this] { task_->End(ExitOf(137)); });
  };
  task_->Shutdown(TraceResult("shutdown"));
  simulation_.RunFor(1h);
  EXPECT_EQ(Settled(), "shutdown;shutdown=137;");
  task_->Shutdown(TraceResult("shutdown"));
  task_->Cancel();
  task_->script = nullptr;
  task_->Wait(TraceResult("wait"));
  simulation_.RunFor(1h);
  EXPECT_EQ(Settled(), "shutdown;interrupt;shutdown=Canceled;wait;");
}

TEST_F(ControllerBaseTest, NothingRunsAfterClose) {
  task_->Close(TraceClosed());
  task_->Post([this] { trace_ += "posted;"; });
  task_->Wait(TraceResult("wait"));
  task_->Cancel();
  task_->Close(TraceClosed());
  EXPECT_EQ(Settled(), "closed;closed;");
}

TEST_F(ControllerBaseTest, TheStatusIsWhatWasSetLast) {
  EXPECT_FALSE(task_->ContainerStatus().has_value());
  EXPECT_FALSE(task_->PortStatus().has_value());
  pb::ContainerStatus container;
  container.set_pid(12);
  pb::PortStatus ports;
  ports.add_ports()->set_published_port(80);
  task_->SetStatus(container, ports);
  EXPECT_EQ(task_->ContainerStatus()->pid(), 12);
  EXPECT_EQ(task_->PortStatus()->ports(0).published_port(), 80u);
  task_->SetStatus(std::nullopt);
  EXPECT_FALSE(task_->ContainerStatus().has_value());
  EXPECT_FALSE(task_->PortStatus().has_value());
}

}  // namespace
}  // namespace swarm
