// A task's start continues when swarmd is killed. The next swarmd may find it at any stage.
#include <sys/stat.h>

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "companion/program.h"
#include "fakes/task_networks.h"
#include "process_fixture.h"

namespace swarm::executor_process {
namespace {

// A runtime in which a task's pid file is absent for some reads, as it is during a start.
class LatePidRuntime final : public Runtime, public FileSystem {
 public:
  LatePidRuntime(Runtime& inner, int reads) : inner_(inner), reads_(reads) {}

  const Clock& clock() const noexcept override { return inner_.clock(); }
  FileSystem& files() noexcept override { return *this; }
  std::unique_ptr<Loop> NewLoop(std::string_view name, LoopKind kind) noexcept override {
    return inner_.NewLoop(name, kind);
  }
  std::unique_ptr<Random> NewRandom() noexcept override { return inner_.NewRandom(); }

  Result<std::unique_ptr<File>> Open(std::string_view path, OpenOptions options) noexcept override {
    if (path.ends_with("/pid") && reads_-- > 0) return Status(Code::kNotFound, "not written yet");
    return inner_.files().Open(path, options);
  }
  Status Rename(std::string_view from, std::string_view to) noexcept override {
    return inner_.files().Rename(from, to);
  }
  Status Remove(std::string_view path) noexcept override { return inner_.files().Remove(path); }
  Status RemoveAll(std::string_view path) noexcept override {
    return inner_.files().RemoveAll(path);
  }
  Status CreateDirectory(std::string_view path, unsigned permissions) noexcept override {
    return inner_.files().CreateDirectory(path, permissions);
  }
  Result<std::vector<std::string>> List(std::string_view path) noexcept override {
    return inner_.files().List(path);
  }
  bool Exists(std::string_view path) noexcept override { return inner_.files().Exists(path); }
  Status SyncDirectory(std::string_view path) noexcept override {
    return inner_.files().SyncDirectory(path);
  }

 private:
  Runtime& inner_;
  std::atomic<int> reads_;
};

// The parameter is the number of reads after which the pid file appears.
class LateStartTest : public ProcessFixture, public testing::WithParamInterface<int> {
 protected:
  // Leaves a task that waits for its network, and gives it to another executor.
  void SetUp() override {
    SWARM_NEEDS(CAP_SYS_ADMIN);
    rig_.options().rules.networks = &networks_;
    rig_.Restart();
    task_.add_networks();
    networks_.Hold();
    MakeShell("echo up; exec sleep 3600");
    ASSERT_TRUE(Run(&Controller::Prepare).status.ok());
    (void)Begin(&Controller::Start);
    ASSERT_TRUE(Eventually([&] { return !networks_.requests().empty(); }));
    Close();
    networks_.Release();
    next_ = std::make_unique<ProcessExecutor>(runtime_, Logger(), rig_.options());
    next_->Start([](const Status& status) { EXPECT_TRUE(status.ok()) << status; });
    auto made = next_->NewController(task_, dependencies_);
    ASSERT_TRUE(made.ok()) << made.status();
    controller_ = *std::move(made);
  }
  void TearDown() override {
    if (controller_) {
      controller_->Cancel();
      EXPECT_TRUE(Run(&Controller::Remove).status.ok());
      Close();
    }
    if (next_) next_->Stop([] {});
  }
  // Repeats an operation after each temporary failure, as the agent does. Returns whether the
  // task's command has begun.
  bool CommandBeginsWith(void (Controller::*operation)(StepDone)) {
    Pending pending = Begin(operation);
    return Eventually([&] {
      bool again = false;
      rig_.Note([&] { again = pending->has_value() && (*pending)->temporary; });
      if (again) pending = Begin(operation);
      return Output() == "up\n";
    });
  }

 private:
  fakes::FakeTaskNetworks networks_;
  LatePidRuntime runtime_{rig_.runtime(), GetParam()};
  std::unique_ptr<ProcessExecutor> next_;
};

TEST_P(LateStartTest, StartConnectsTheTask) { EXPECT_TRUE(CommandBeginsWith(&Controller::Start)); }

TEST_P(LateStartTest, WaitConnectsTheTask) { EXPECT_TRUE(CommandBeginsWith(&Controller::Wait)); }

INSTANTIATE_TEST_SUITE_P(Reads, LateStartTest, testing::Range(0, 4));

// The helper program does not run until the test releases it.
class LateHelperTest : public ProcessFixture {
 protected:
  // Begins a start in which a shell script stands in for the helper until Release.
  Pending StartHeld() {
    FileSystem& files = rig_.runtime().files();
    const std::string real = companion::FindProgram(files, "swarm-task", "").value();
    const std::string held = rig_.folder() + "/held";
    const std::string script =
        "#!/bin/sh\ntouch " + held + "\nread line < " + go_ + "\nexec " + real + " \"$1\"\n";
    rig_.options().helper = rig_.folder() + "/helper";
    EXPECT_TRUE(WriteFileAtomically(files, rig_.options().helper, script, 0700).ok());
    EXPECT_EQ(mkfifo(go_.c_str(), 0600), 0);
    rig_.Restart();
    MakeShell("exec sleep 3600");
    EXPECT_TRUE(Run(&Controller::Prepare).status.ok());
    Pending start = Begin(&Controller::Start);
    EXPECT_TRUE(Eventually([&] { return files.Exists(held); }));
    return start;
  }
  void Release() { EXPECT_TRUE(WriteFile(go_, "\n")); }

 private:
  const std::string go_ = rig_.folder() + "/go";
};

// If the task did not count as starting yet, the next swarmd could stop or remove it, and the
// helper would still start it.
TEST_F(LateHelperTest, TheTaskIsStartingBeforeTheHelperRuns) {
  const Pending start = StartHeld();
  EXPECT_EQ(View().state, ProcessState::kStarting);
  Release();
  EXPECT_TRUE(Await(start).status.ok());
}

TEST_F(LateHelperTest, ARunIsNotForgottenWhileItsSupervisorLives) {
  const Pending start = StartHeld();
  Release();
  EXPECT_TRUE(Await(start).status.ok());
  TaskFolder folder(rig_.runtime().files(), rig_.TaskFile(""));
  EXPECT_EQ(folder.ForgetRun().message(), "the task's supervisor has not exited yet");
}

TEST_F(LateHelperTest, TheCommandDoesNotInheritTheLock) {
  EXPECT_EQ(OutputOf("ls -l /proc/$$/fd | grep -c /lock$; true"), "0\n");
}

}  // namespace
}  // namespace swarm::executor_process
