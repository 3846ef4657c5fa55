// Tests of the optional calls of swarm_executor.proto. A case's name begins with the name of its
// call.
#include "base/strings.h"
#include "program_fixture.h"

namespace swarm::conformance {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class CallSuite : public ProgramFixture {
 protected:
  Controller& Running() {
    spec_ = Script("exec sleep 3600");
    spec_.mutable_spec()->mutable_container()->add_env("GREETING=hello");
    spec_.mutable_spec()->mutable_container()->set_dir("/tmp");
    Controller& task = Control(spec_);
    Launch(task);
    return task;
  }
  Result<swarmd::executor::v1::HealthResult> Check(const std::string& script,
                                                   Duration timeout = 30s) {
    return program().CheckHealth(spec_.id(), script, timeout);
  }

  pb::Task spec_;
};

TEST_P(CallSuite, Prepare_DoesNotStartTheTask) {
  const pb::Task spec = Script("exec sleep 3600");
  Controller& first = Control(spec);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Run(first, &Controller::Prepare).status, Status::Ok());
  Close(first);
  ASSERT_TRUE(rig().Restart());
  Controller& second = Control(spec);
  EXPECT_EQ(Run(second, &Controller::Wait).status.code(), Code::kNotFound);
  Launch(second);
}

// Describe does not say whether a program serves Usage, so the case also passes on UNIMPLEMENTED.
TEST_P(CallSuite, Usage_FollowsTheTask) {
  Controller& task = Control(Script("while :; do :; done"));
  Launch(task);
  AccessClient client(rig(), task);
  const Result<TaskUsage> first = client.Usage();
  if (first.status().code() == Code::kUnimplemented) return;
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_GT(first->memory_bytes, 0U);
  EXPECT_GT(first->processes, 0U);
  EXPECT_TRUE(AskUntil([&] {
    const Result<TaskUsage> next = client.Usage();
    return next.ok() && next->cpu_nanos > first->cpu_nanos;
  })) << "the CPU time of a busy task does not grow";
  EXPECT_EQ(Run(task, &Controller::Terminate).status, Status::Ok());
  EXPECT_EQ(client.Usage().status().code(), Code::kFailedPrecondition);
}

TEST_P(CallSuite, CheckHealth_ReturnsTheExitCodeAndTheOutput) {
  Controller& task = Running();
  const auto good = Check("[ $GREETING = hello ]");
  ASSERT_TRUE(good.ok()) << good.status();
  EXPECT_EQ(good->exit_code(), 0);
  const auto bad = Check("echo no; echo database >&2; exit 3");
  ASSERT_TRUE(bad.ok()) << bad.status();
  EXPECT_EQ(bad->exit_code(), 3);
  EXPECT_THAT(bad->output(), testing::AllOf(HasSubstr("no\n"), HasSubstr("database\n")));
  EXPECT_EQ(Run(task, &Controller::Terminate).status, Status::Ok());
  EXPECT_EQ(Check("true").status().code(), Code::kFailedPrecondition);
}

TEST_P(CallSuite, CheckHealth_KillsTheCommandAtItsDeadline) {
  Running();
  const std::string file = program().folder() + ".pid";
  // On a busy machine the deadline may pass before the command has begun. So retry with a doubled
  // timeout until the command has written its pid.
  Duration timeout = 1s;
  ASSERT_TRUE(AskUntil([&] {
    (void)Check("echo $$ > " + file + "; exec sleep 3600", std::exchange(timeout, timeout * 2));
    const auto written = Check("[ -s " + file + " ]");
    return written.ok() && written->exit_code() == 0;
  }));
  EXPECT_TRUE(AskUntil([&] {
    const auto gone = Check("! kill -0 $(cat " + file + ")");
    return gone.ok() && gone->exit_code() == 0;
  })) << "the command still runs";
  (void)Check("rm " + file);
}

TEST_P(CallSuite, Exec_PassesInputOutputAndTheExitCode) {
  AccessClient client(rig(), Running());
  ExecOptions options;
  options.command = {"sh", "-c", "echo $GREETING $MORE; pwd; cat; echo error >&2; exit 3"};
  options.env = {"MORE=again"};
  options.standard_input = true;
  const std::string input(1'000'000, '\xff');
  const StreamOutcome outcome = client.Complete(client.Exec(options), input);
  EXPECT_EQ(outcome.status, Status::Ok());
  EXPECT_TRUE(outcome.output == "hello again\n/tmp\n" + input)
      << outcome.output.size() << " bytes, which begin with " << outcome.output.substr(0, 17);
  EXPECT_EQ(outcome.errors, "error\n");
  EXPECT_EQ(outcome.exit_code, 3);

  options = {};
  options.working_dir = "/";
  EXPECT_EQ(client.Shell("pwd", options).output, "/\n");
  options.user = "1234";
  const StreamOutcome other = client.Shell("id -u", options);
  EXPECT_TRUE(other.exit_code != 0 || other.output == "1234\n") << "it ran as " << other.output;
  options = {};
  options.command = {"/no/such/program"};
  EXPECT_THAT(client.Complete(client.Exec(options)).exit_code, testing::AnyOf(126, 127));
}

TEST_P(CallSuite, Exec_HasATerminal) {
  AccessClient client(rig(), Running());
  ExecOptions options;
  options.command = {"sh", "-c",
                     "stty size; until [ \"$(stty size)\" = '50 100' ]; do sleep 0.1; done"};
  options.terminal = TerminalSize{30, 90};
  options.standard_input = true;
  const auto stream = client.Exec(options);
  ASSERT_TRUE(stream.ok()) << stream.status();
  ASSERT_THAT(client.ReadUntil(**stream, "\n"), HasSubstr("30 90"));
  (*stream)->Resize({50, 100});
  EXPECT_EQ(client.Complete(stream).exit_code, 0);
}

TEST_P(CallSuite, Exec_EndsWithItsCallAndWithTheTask) {
  Controller& task = Running();
  AccessClient client(rig(), task);
  ExecOptions options;
  options.command = {"sh", "-c", "echo $$; exec sleep 3600"};
  auto cancelled = client.Exec(options);
  ASSERT_TRUE(cancelled.ok()) << cancelled.status();
  const std::string pid(base::Trim(client.ReadUntil(**cancelled, "\n")));
  ASSERT_EQ(client.Shell("kill -0 " + pid).exit_code, 0);
  cancelled->reset();
  EXPECT_TRUE(AskUntil([&] { return client.Shell("kill -0 " + pid).exit_code > 0; }))
      << "the command of a cancelled call still runs";

  const auto lasting = client.Exec(options);
  ASSERT_TRUE(lasting.ok()) << lasting.status();
  client.ReadUntil(**lasting, "\n");
  EXPECT_EQ(Run(task, &Controller::Terminate).status, Status::Ok());
  EXPECT_NE(client.Complete(lasting).exit_code, 0);
  EXPECT_EQ(client.Shell("true").status.code(), Code::kFailedPrecondition);
}

INSTANTIATE_TEST_SUITE_P(, CallSuite, testing::Values(FactoryOf(GivenProgram())));

}  // namespace
}  // namespace swarm::conformance
