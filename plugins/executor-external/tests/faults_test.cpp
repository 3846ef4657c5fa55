// Tests the executor with programs that crash, hang or send invalid answers.
#include <gmock/gmock.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <filesystem>

#include "program_rig.h"
#include "support/process.h"
#include "swarm/health_checks.h"
#include "swarm/task_access.h"
#include "volumes/delegating_store.h"
#include "volumes/temporary_folder.h"

namespace swarm::executor_external {
namespace {

using namespace std::chrono_literals;
using conformance::AskUntil;
using conformance::Output;
using conformance::ProgramRig;
using conformance::ProgramSetup;
using testing::ElementsAre;
using testing::HasSubstr;

// The file that tells faulty.py its fault.
std::string FaultFile() {
  static const test::TemporaryFolder folder;
  return folder / "fault";
}

void SetFault(const std::string& fault) { test::WriteText(FaultFile(), fault); }

ProgramSetup Faulty(const std::string& fault) {
  SetFault(fault);
  return {.command = {"/usr/bin/python3",
                      test::SourceDirectory() + "/plugins/executor-external/tests/faulty.py",
                      test::BuildDirectory() + "/templates/executor-python", FaultFile()}};
}

std::string WhyNotReady(const ProgramSetup& setup) {
  const Status status = ProgramRig(setup).Describe().status();
  EXPECT_EQ(status.code(), Code::kUnavailable);
  return status.message();
}

TEST(FirstStartTest, SaysWhyAProgramIsNotReady) {
  EXPECT_THAT(WhyNotReady({.command = {"/no/such/program"}}),
              HasSubstr("cannot start /no/such/program: No such file"));
  EXPECT_EQ(WhyNotReady({.command = {"sleep", "3600"}, .timeout = 100ms}),
            "its program did not listen on SWARM_EXECUTOR_SOCKET within 100ms");
  EXPECT_EQ(WhyNotReady(Faulty("exit")),
            "its program exited with code 1 after the line: the database is away");
  EXPECT_THAT(WhyNotReady(Faulty("version 2")), HasSubstr("speaks version 2 of the protocol"));
  EXPECT_THAT(WhyNotReady(Faulty("huge list")), HasSubstr("failed at List: ResourceExhausted"));
}

TEST(FirstStartTest, AProgramThatSpeaksNoGrpcAndIgnoresItsStopIsKilled) {
  ProgramSetup setup = Faulty("garbage");
  setup.timeout = 1s;
  // On a busy machine, the program may not even listen in time.
  EXPECT_THAT(WhyNotReady(setup), HasSubstr("within 1s"));
}

TEST(FirstStartTest, AProgramThatFailsIsTriedUntilItWorks) {
  ProgramRig rig(Faulty("exit"));
  ASSERT_TRUE(AskUntil([&rig] { return rig.State().restarts() >= 2; }));
  EXPECT_THAT(rig.State().error(), HasSubstr("the database is away"));
  SetFault("");
  EXPECT_TRUE(AskUntil([&rig] { return rig.Describe().ok(); }));
  EXPECT_EQ(rig.State().version(), "faulty");
}

ProgramSetup WithImages() {
  ProgramSetup setup = Faulty("");
  setup.command.emplace_back("--images");
  return setup;
}

TEST(DescriptionTest, OnlyTheFieldImageMarksANodeAsRunningContainers) {
  const auto rooted = ProgramRig(WithImages()).Describe();
  ASSERT_EQ(rooted.status(), Status::Ok());
  EXPECT_EQ(rooted->engine().labels().count("swarm.images"), 1U);
  const auto with_image = ProgramRig(Faulty("ignores image")).Describe();
  ASSERT_EQ(with_image.status(), Status::Ok());
  EXPECT_EQ(with_image->engine().labels().count("swarm.images"), 0U);
}

TEST(DescriptionTest, UsesNodeVolumesIsUnavailableUntilTheProgramAnswers) {
  ProgramRig rig(Faulty("exit"));
  const auto& store = dynamic_cast<const volumes::DelegatingStore&>(rig.executor());
  EXPECT_EQ(store.UsesNodeVolumes().status().code(), Code::kUnavailable);
  SetFault("ignores volumes");
  ASSERT_TRUE(AskUntil([&rig] { return rig.Describe().ok(); }));
  const Result<bool> uses = store.UsesNodeVolumes();
  EXPECT_TRUE(uses.ok() && *uses);
}

TEST(TemporaryFolderTest, EachIsNewAndLockedAgainstASweep) {
  const test::TemporaryFolder parent;
  std::string abandoned;
  std::string used;
  ASSERT_TRUE(volumes::CreateTemporaryFolder(parent.path(), &abandoned));
  const base::Fd lock = volumes::CreateTemporaryFolder(parent.path(), &used);
  ASSERT_TRUE(lock);
  EXPECT_TRUE(volumes::LockFolder(abandoned, LOCK_NB));
  EXPECT_FALSE(volumes::LockFolder(used, LOCK_NB));
}

class FaultsTest : public conformance::ExecutorSuite {
 protected:
  void TearDown() override {
    SetFault("");
    EXPECT_TRUE(AskUntil([this] { return program().State().ready(); }));
  }
  ProgramRig& program() { return static_cast<ProgramRig&>(rig()); }
  Controller& Script(const std::string& script) {
    return Control(TaskOf([&](auto& container) { program().Shell(container, script); }));
  }
  Controller& Launched() {
    Controller& task = Script("exec sleep 3600");
    Launch(task);
    return task;
  }
  // Checks that `wait` is still pending, and that it reports the task's exit.
  void ExpectEndByTermination(Controller& task, const Pending& wait) {
    ASSERT_EQ(kill(task.ContainerStatus()->pid(), SIGTERM), 0);
    EXPECT_EQ(Await(wait).exit_code, 128 + SIGTERM);
  }
};

class FillTest : public FaultsTest {};

TEST_P(FillTest, AVolumeGetsNothingOfAnInterruptedCopy) {
  if (test::Execute({"unshare", "--mount", "true"}).code != 0) {
    GTEST_SKIP() << "this process lacks the right to mount";
  }
  const std::filesystem::path file = conformance::kImageFile;
  const pb::Task task = TaskOf([&](pb::ContainerSpec& container) {
    program().RunForever(container);
    pb::Mount& mount = *container.add_mounts();
    mount.set_type(pb::Mount::VOLUME);
    mount.set_source("db");
    mount.set_target(file.parent_path().string());
  });
  const std::string parent = program().folder() + "/executor-tested/volumes/";
  const std::string left = parent + std::string(volumes::kTemporaryPrefix) + task.id();
  std::filesystem::create_directories(left);
  test::WriteText(left + "/part", "");
  // The cleanup of abandoned temporary folders (a sweep) holds this lock while it deletes the
  // folder.
  const base::Fd sweep = volumes::LockFolder(left);
  ASSERT_EQ(Run(Control(task), &Controller::Prepare).status, Status::Ok());
  EXPECT_EQ(test::ReadText(parent + "db/" + file.filename().string()), "image\n");
  EXPECT_FALSE(std::filesystem::exists(parent + "db/part"));
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(parent), {}), 2);
}

TEST_P(FaultsTest, ACrashDuringAStartDoesNotStartTheTaskTwice) {
  Controller& task = Script("echo once");
  SetFault("crash after start");
  const StepResult cut_off = Run(task, &Controller::Start);
  EXPECT_EQ(cut_off.status.code(), Code::kUnavailable) << cut_off.status;
  EXPECT_TRUE(cut_off.temporary);
  ASSERT_TRUE(AskUntil([&] { return Run(task, &Controller::Start).status.ok(); }));
  EXPECT_EQ(Run(task, &Controller::Wait).exit_code, 0);
  EXPECT_THAT(program().ReadAll(task).texts(), ElementsAre("once\n"));
}

TEST_P(FaultsTest, ATaskThatKeepsCrashingTheProgramFailsWithoutAffectingOthers) {
  Controller& other = Launched();
  const Pending wait = Begin(other, &Controller::Wait);
  for (const auto& [fault, method] : {std::pair{"crash at Prepare", &Controller::Prepare},
                                      std::pair{"crash at Start", &Controller::Start}}) {
    SCOPED_TRACE(fault);
    // This also resets the restart backoff.
    ASSERT_EQ(program().Replace(), Status::Ok());
    const std::uint64_t restarts = program().State().restarts();
    SetFault(fault);
    Controller& task = Script("true");
    StepResult result;
    ASSERT_TRUE(AskUntil([&, step = method] { return !(result = Run(task, step)).temporary; }));
    EXPECT_EQ(result.status.message(),
              "the executor has failed 3 times while it prepared or started this task: its program "
              "exited with code 9");
    EXPECT_EQ(program().State().restarts(), restarts + 3);
  }
  ExpectEndByTermination(other, wait);
}

TEST_P(FaultsTest, AFailedProgramRestartSaysWhyAndFailsNoTask) {
  Controller& task = Launched();
  const Pending wait = Begin(task, &Controller::Wait);
  SetFault("exit");
  EXPECT_THAT(program().Replace().message(), HasSubstr("the database is away"));
  Controller& other = Script("true");
  for (const Method method : {&Controller::Prepare, &Controller::Start, &Controller::Shutdown}) {
    const StepResult result = Run(other, method);
    EXPECT_TRUE(result.temporary);
    EXPECT_THAT(result.status.message(), HasSubstr("executor tested: its program exited"));
  }
  SetFault("");
  ASSERT_EQ(program().Replace(), Status::Ok());
  ExpectEndByTermination(task, wait);
}

TEST_P(FaultsTest, InvalidAnswersToWaitDoNotEndATask) {
  Controller& task = Launched();
  // The program gives three different invalid answers, and then empties the file.
  SetFault("unreadable");
  const Pending wait = Begin(task, &Controller::Wait);
  ASSERT_TRUE(AskUntil([] { return test::ReadText(FaultFile()).empty(); }));
  ExpectEndByTermination(task, wait);
}

TEST_P(FaultsTest, ATaskThatTheProgramHasLostFails) {
  Controller& task = Launched();
  SetFault("forgetful");
  const StepResult end = Run(task, &Controller::Wait);
  EXPECT_EQ(end.status.message(), "the external executor does not know this task");
  EXPECT_FALSE(end.temporary);
}

TEST_P(FaultsTest, AShutdownWaitsForAStartThatWasCancelled) {
  Controller& task = Script("exec sleep 3600");
  SetFault("slow start");
  const Pending start = Begin(task, &Controller::Start);
  task.Cancel();
  EXPECT_EQ(Await(start).status.code(), Code::kCancelled);
  const Pending shutdown = Begin(task, &Controller::Shutdown);
  SetFault("");
  EXPECT_EQ(Await(shutdown).status, Status::Ok());
  EXPECT_EQ(Run(task, &Controller::Wait).exit_code, 128 + SIGTERM);
}

TEST_P(FaultsTest, StrangeTasksAndEndlessOutputDisturbNoTask) {
  Controller& task = Launched();
  const Pending wait = Begin(task, &Controller::Wait);
  dynamic_cast<TaskKeeper&>(rig().executor()).Retain({});
  for (const char* fault : {"strange tasks", "endless output"}) {
    SetFault(fault);
    ASSERT_EQ(program().Replace(), Status::Ok()) << fault;
  }
  ExpectEndByTermination(task, wait);
}

TEST_P(FaultsTest, EndlessLogsComeInPiecesAndInOrderUntilTheReaderLeaves) {
  Controller& task = Launched();
  SetFault("endless logs");
  const auto output = std::make_shared<Output>();
  auto reading = program().Read(task, false, 0, 0, output);
  ASSERT_TRUE(rig().Until([&output] { return output->lines.size() >= 20; }));
  reading.reset();
  rig().Note([&output] {
    EXPECT_TRUE(std::ranges::is_sorted(output->lines, {}, &LogLine::unix_nanos));
    for (const LogLine& line : output->lines) EXPECT_LE(line.data.size(), 65536U);
  });
}

TEST_P(FaultsTest, UsageComesFromTheProgram) {
  const auto usage_of = [this](Controller& task) {
    const auto usage = std::make_shared<std::optional<Result<TaskUsage>>>();
    dynamic_cast<UsageSource&>(task).Usage([this, usage](Result<TaskUsage> result) {
      rig().Note([&] { *usage = std::move(result); });
    });
    EXPECT_TRUE(rig().Until([&usage] { return usage->has_value(); }));
    return usage->value();
  };
  const Result<TaskUsage> usage = usage_of(Launched());
  ASSERT_TRUE(usage.ok()) << usage.status();
  EXPECT_EQ(usage->cpu_nanos, 1U);
  EXPECT_EQ(usage->memory_bytes, 2U);
  EXPECT_EQ(usage->processes, 3U);
  EXPECT_EQ(usage_of(Script("true")).status().code(), Code::kFailedPrecondition);
}

class HealthTest : public FaultsTest {
 protected:
  // The task is healthy while the file `well` exists.
  pb::Task Checked(int retries) {
    return TaskOf([&](pb::ContainerSpec& container) {
      program().RunForever(container);
      pb::HealthConfig* check = container.mutable_healthcheck();
      check->add_test("CMD-SHELL");
      check->add_test("cd " + folder_.path() + "; echo >> checks; cat well");
      check->mutable_interval()->set_nanos(10'000'000);
      check->set_retries(retries);
    });
  }
  bool AwaitChecks(std::size_t more) {
    const std::size_t wanted = test::ReadText(folder_ / "checks").size() + more;
    return AskUntil([&] { return test::ReadText(folder_ / "checks").size() >= wanted; });
  }

  test::TemporaryFolder folder_;
};

TEST_P(HealthTest, AStartEndsWhenTheTaskIsHealthy) {
  Controller& task = Control(Checked(100'000));
  const Pending start = Begin(task, &Controller::Start);
  ASSERT_TRUE(AwaitChecks(2));
  rig().Note([&] { EXPECT_FALSE(start->has_value()); });
  test::WriteText(folder_ / "well", "");
  EXPECT_EQ(Await(start).status, Status::Ok());
}

TEST_P(HealthTest, ChecksGoOnAfterARestartAndCountOnlyTheTasksFailures) {
  test::WriteText(folder_ / "well", "");
  const pb::Task spec = Checked(1);
  Controller& first = Control(spec);
  Launch(first);
  Close(first);
  ASSERT_TRUE(rig().Restart());
  SetFault("crash at CheckHealth");
  const Pending wait = Begin(Control(spec), &Controller::Wait);
  ASSERT_TRUE(AwaitChecks(2));
  EXPECT_EQ(program().State().restarts(), 1U);
  ASSERT_EQ(unlink((folder_ / "well").c_str()), 0);
  const StepResult end = Await(wait);
  EXPECT_THAT(end.status.message(), testing::ContainsRegex("^unhealthy task.*exit code 1.*well"));
  EXPECT_EQ(end.exit_code, 128 + SIGTERM);
}

TEST_P(HealthTest, FailuresThatTheAgentExcusesDoNotCount) {
  test::WriteText(folder_ / "well", "");
  Controller& task = Control(Checked(1));
  const auto paused = std::make_shared<std::atomic<bool>>(true);
  dynamic_cast<HealthChecker&>(task).SetHealthExcuse(
      [paused](Duration /*age*/, int /*pid*/) { return paused->load(); });
  Launch(task);
  const Pending wait = Begin(task, &Controller::Wait);
  ASSERT_EQ(unlink((folder_ / "well").c_str()), 0);
  ASSERT_TRUE(AwaitChecks(4));
  *paused = false;
  EXPECT_THAT(Await(wait).status.message(), HasSubstr("unhealthy task"));
}

TEST_P(HealthTest, ACheckThatHangsFails) {
  pb::Task spec = Checked(1);
  pb::HealthConfig* check = spec.mutable_spec()->mutable_container()->mutable_healthcheck();
  check->set_test(1, "sleep 3600");
  check->mutable_timeout()->set_nanos(200'000'000);
  EXPECT_THAT(Run(Control(spec), &Controller::Start).status.message(),
              HasSubstr("no result within 200ms"));
}

class ShortLimitsTest : public FaultsTest {};

TEST_P(ShortLimitsTest, AProgramThatHangsIsReplaced) {
  Controller& task = Script("exec sleep 3600");
  Launch(task);
  const Pending wait = Begin(task, &Controller::Wait);
  ASSERT_TRUE(program().SignalAndAwaitNext(SIGSTOP));
  ExpectEndByTermination(task, wait);
}

class SlowStartTest : public FaultsTest {};

TEST_P(SlowStartTest, FailsTheTask) {
  SetFault("slow start");
  const StepResult start = Run(Script("true"), &Controller::Start);
  EXPECT_EQ(start.status.code(), Code::kDeadlineExceeded);
  EXPECT_THAT(start.status.message(), HasSubstr("raise the executor's start_timeout"));
  EXPECT_FALSE(start.temporary);
  EXPECT_EQ(program().State().restarts(), 0U);
}

conformance::ExecutorFactory WithLimits(Duration timeout, Duration start_timeout,
                                        bool images = false) {
  return {"faulty", [timeout, start_timeout, images] {
            ProgramSetup setup = images ? WithImages() : Faulty("");
            setup.timeout = timeout;
            setup.start_timeout = start_timeout;
            auto rig = std::make_unique<ProgramRig>(setup);
            EXPECT_TRUE(AskUntil([&rig] { return rig->Describe().ok(); }));
            return rig;
          }};
}

INSTANTIATE_TEST_SUITE_P(, FaultsTest, testing::Values(WithLimits(30s, 1min)));
INSTANTIATE_TEST_SUITE_P(, FillTest, testing::Values(WithLimits(30s, 1min, true)));
INSTANTIATE_TEST_SUITE_P(, HealthTest, testing::Values(WithLimits(30s, 1min)));
INSTANTIATE_TEST_SUITE_P(, ShortLimitsTest, testing::Values(WithLimits(5s, 1min)));
INSTANTIATE_TEST_SUITE_P(, SlowStartTest, testing::Values(WithLimits(30s, 100ms)));

}  // namespace
}  // namespace swarm::executor_external
