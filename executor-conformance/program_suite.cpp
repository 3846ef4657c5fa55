// Tests what the protocol requires beyond ExecutorSuite: logs, and recovery after the program
// itself dies.
#include <gmock/gmock.h>

#include <csignal>

#include "program_fixture.h"
#include "reboot.h"

namespace swarm::conformance {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ProgramSuite : public ProgramFixture {};

TEST_P(ProgramSuite, NamesOnlyFieldsAndCallsThatExist) {
  const auto claims = program().ProgramDescription();
  for (const std::string& name : claims.fields()) {
    EXPECT_NE(swarmd::executor::v1::Task::descriptor()->FindFieldByName(name), nullptr)
        << "Task has no field " << name;
  }
  EXPECT_THAT(claims.calls(), testing::Each(testing::AnyOf("CheckHealth", "Exec")));
}

TEST_P(ProgramSuite, ATaskGetsItsEnvironmentAndFolder) {
  pb::Task spec = Script("echo \"$GREETING\"; pwd");
  spec.mutable_spec()->mutable_container()->add_env("GREETING=a b=c");
  spec.mutable_spec()->mutable_container()->set_dir("/tmp");
  EXPECT_THAT(program().ReadAll(RunToCompletion(spec)).texts(), ElementsAre("a b=c\n", "/tmp\n"));
}

TEST_P(ProgramSuite, LinesKeepTheirBytesStreamsAndTimes) {
  Controller& task = RunToCompletion(Script("printf 'caf\\351\\n'; echo error >&2"));
  const Output first = program().ReadAll(task);
  const Output second = program().ReadAll(task);
  EXPECT_EQ(first.end, Status::Ok());
  ASSERT_THAT(first.texts(), testing::UnorderedElementsAre("caf\xe9\n", "error\n"));
  ASSERT_EQ(second.texts(), first.texts());
  for (std::size_t i = 0; i < first.lines.size(); ++i) {
    EXPECT_EQ(first.lines[i].standard_error, first.lines[i].data == "error\n");
    EXPECT_GT(first.lines[i].unix_nanos, 1'000'000'000'000'000'000) << "nanoseconds since 1970";
    EXPECT_EQ(first.lines[i].unix_nanos, second.lines[i].unix_nanos);
  }
}

TEST_P(ProgramSuite, LogsHaveATailAndABeginning) {
  Controller& task = RunToCompletion(Script("echo 1; echo 2; echo 3"));
  // SwarmKit asks for the last n lines with -n-1.
  EXPECT_THAT(program().ReadAll(task, -3).texts(), ElementsAre("2\n", "3\n"));
  EXPECT_THAT(program().ReadAll(task, -1).texts(), IsEmpty());
  const Output all = program().ReadAll(task, -100);
  ASSERT_THAT(all.texts(), ElementsAre("1\n", "2\n", "3\n"));
  const std::int64_t last = all.lines.back().unix_nanos;
  EXPECT_THAT(program().ReadAll(task, 0, last).texts(), testing::Contains("3\n"));
  EXPECT_THAT(program().ReadAll(task, 0, last + 1).texts(), IsEmpty());
}

TEST_P(ProgramSuite, FollowingEndsWithTheTask) {
  Controller& task = LaunchStoppable();
  const auto output = std::make_shared<Output>();
  const auto reading = program().Read(task, true, 0, 0, output);
  ASSERT_TRUE(rig().Until([&] { return !output->lines.empty(); }));
  EXPECT_EQ(Run(task, &Controller::Shutdown).status, Status::Ok());
  ASSERT_TRUE(rig().Until([&] { return output->end.has_value(); }));
  EXPECT_EQ(output->end, Status::Ok());
  EXPECT_THAT(output->texts(), ElementsAre("started\n", "stopped\n"));
}

TEST_P(ProgramSuite, AnUnknownTaskHasNoLogs) {
  EXPECT_EQ(program().ReadAll(Control(Script("true"))).end.value_or(Status()).code(),
            Code::kNotFound);
}

TEST_P(ProgramSuite, ATaskOutlivesAKilledProgram) {
  Controller& task = LaunchStoppable();
  ASSERT_TRUE(task.ContainerStatus().has_value());
  const int pid = task.ContainerStatus()->pid();
  const Pending wait = Begin(task, &Controller::Wait);
  ASSERT_TRUE(program().SignalAndAwaitNext(SIGKILL));
  task.Cancel();
  EXPECT_EQ(Await(wait).status.code(), Code::kCancelled) << "the task has ended with the program";
  Launch(task);
  EXPECT_EQ(task.ContainerStatus().value_or(pb::ContainerStatus()).pid(), pid);
  EXPECT_EQ(Run(task, &Controller::Shutdown).status, Status::Ok());
  EXPECT_EQ(Run(task, &Controller::Wait).exit_code, 5);
  EXPECT_THAT(program().ReadAll(task).texts(), ElementsAre("started\n", "stopped\n"));
}

TEST_P(ProgramSuite, ASignalReachesOnlyTheMainProcess) {
  // The parent ends its child with SIGWINCH. A shell handles the lower of two pending signals
  // first, so a child that also got SIGTERM prints its message before it exits.
  pb::Task spec = Script(R"(
    sh -c 'trap "echo the child got the signal too" TERM; trap exit WINCH; echo started
           while :; do sleep 0.1; done' &
    trap 'kill -WINCH $!; wait; exit 5' TERM; echo started; while :; do sleep 0.1; done)");
  spec.mutable_spec()->mutable_container()->mutable_stop_grace_period()->set_seconds(20);
  Controller& task = Control(spec);
  Launch(task);
  ASSERT_TRUE(AskUntil([&] { return program().ReadAll(task).lines.size() >= 2; }));
  EXPECT_EQ(Run(task, &Controller::Shutdown).status, Status::Ok());
  EXPECT_EQ(Run(task, &Controller::Wait).exit_code, 5);
  EXPECT_THAT(program().ReadAll(task).texts(), ElementsAre("started\n", "started\n"));
}

TEST_P(ProgramSuite, ARebootEndsTheTasks) {
  const pb::Task spec = Script("exec sleep 3600");
  Controller& before = Control(spec);
  Launch(before);
  ASSERT_TRUE(before.ContainerStatus().has_value());
  const int pid = before.ContainerStatus()->pid();
  Close(before);
  bool killed = false;
  program().RestartAfter([&] { killed = KillOtherDescendants().contains(pid); });
  if (!killed) {
    GTEST_SKIP() << "the task's process " << pid << " does not descend from the program, so its "
                 << "end cannot be simulated: test a reboot of the machine yourself";
  }
  Controller& after = Control(spec);
  const StepResult end = Run(after, &Controller::Wait);
  EXPECT_TRUE(end.exit_code.value_or(0) != 0 || end.status.code() == Code::kNotFound)
      << "all processes of the task were killed, but Wait says: " << end.status;
  RunToCompletion(Script("true"));
}

TEST_P(ProgramSuite, ATaskThatHasEndedIsNotStartedAgain) {
  Controller& task = RunToCompletion(Script("echo once"));
  const Output before = program().ReadAll(task);
  ASSERT_THAT(before.texts(), ElementsAre("once\n"));
  ASSERT_EQ(program().Replace(), Status::Ok());
  Launch(task);
  EXPECT_EQ(Run(task, &Controller::Wait).exit_code, 0);
  const Output after = program().ReadAll(task);
  ASSERT_THAT(after.texts(), ElementsAre("once\n"));
  EXPECT_EQ(after.lines[0].unix_nanos, before.lines[0].unix_nanos);
}

TEST_P(ProgramSuite, ATaskThatNobodyWantsIsFoundAndRemoved) {
  const pb::Task unwanted = Script("exec sleep 3600");
  const pb::Task wanted = Script("exec sleep 3600");
  for (const pb::Task& spec : {unwanted, wanted}) {
    Controller& task = Control(spec);
    Launch(task);
    Close(task);
  }
  ASSERT_TRUE(rig().Restart());
  dynamic_cast<TaskKeeper&>(rig().executor()).Retain({wanted.id()});
  Controller& gone = Control(unwanted);
  EXPECT_TRUE(AskUntil(
      [&] { return program().ReadAll(gone).end.value_or(Status()).code() == Code::kNotFound; }));
  EXPECT_EQ(program().ReadAll(Control(wanted)).end, Status::Ok());
}

// GoogleTest evaluates the values only after main has filled GivenProgram() from the command line.
INSTANTIATE_TEST_SUITE_P(, ExecutorSuite, testing::Values(FactoryOf(GivenProgram())));
INSTANTIATE_TEST_SUITE_P(, ProgramSuite, testing::Values(FactoryOf(GivenProgram())));

}  // namespace
}  // namespace swarm::conformance
