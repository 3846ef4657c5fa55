#include "base/child_process.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

namespace swarm::base {
namespace {

using namespace std::chrono_literals;

TEST(ChildProcessTest, InheritsNoEnvironmentOrDescriptors) {
  const Fd inheritable(fcntl(STDERR_FILENO, F_DUPFD, 7));
  const Fd input = MemoryFile("in ");
  const Fd output = MemoryFile();
  const std::string script = "/bin/cat; echo \"$A$HOME\"; [ -e /proc/self/fd/" +
                             std::to_string(inheritable.get()) + " ] || exit 3";
  ChildProcess child = Spawn({.command = {"sh", "-c", script},
                              .environment = {"A=1"},
                              .descriptors = {input.get(), output.get(), kDevNull},
                              .search_path = true});
  ASSERT_TRUE(child);
  EXPECT_EQ(child.Wait(1min), W_EXITCODE(3, 0));
  EXPECT_EQ(ReadMemoryFile(output, 100), "in 1\n");
  EXPECT_EQ(ReadMemoryFile(output, 2), "in");
}

TEST(ChildProcessTest, ADescriptorMayMoveToAHigherNumber) {
  const Fd output = MemoryFile();
  std::vector<int> descriptors(output.get() + 1, kDevNull);
  const std::string script = "echo out > /proc/self/fd/" + std::to_string(descriptors.size());
  descriptors.push_back(output.get());
  ChildProcess child = Spawn({.command = {"/bin/sh", "-c", script}, .descriptors = descriptors});
  ASSERT_TRUE(child);
  EXPECT_EQ(child.Wait(), 0);
  EXPECT_EQ(ReadMemoryFile(output, 100), "out\n");
}

TEST(ChildProcessTest, ATimeoutEndsItsWholeGroup) {
  int input[2];
  int output[2];
  ASSERT_EQ(pipe2(input, O_CLOEXEC) | pipe2(output, O_CLOEXEC), 0);
  const Fd kept[] = {Fd(input[0]), Fd(input[1]), Fd(output[0])};
  Fd writing(output[1]);
  ChildProcess child = Spawn({.command = {"/bin/sh", "-c", "/bin/cat | /bin/cat"},
                              .descriptors = {input[0], writing.get(), kDevNull},
                              .own_process_group = true});
  ASSERT_TRUE(child);
  writing.Reset();
  ASSERT_TRUE(WriteAll(kept[1].get(), "up"));
  EXPECT_EQ(ReadAll(kept[2].get(), 2), "up");
  EXPECT_EQ(child.Wait(0ms), std::nullopt);
  // The pipe reaches its end only once the grandchildren have exited.
  EXPECT_EQ(ReadAll(kept[2].get()), "");
}

TEST(ChildProcessTest, AMissingProgramSetsErrno) {
  EXPECT_FALSE(Spawn({.command = {"/no/such/program"}}));
  EXPECT_EQ(errno, ENOENT);
}

// Starts cat, which runs until `input` is closed.
ChildProcess SpawnCat(Fd& input, bool outlives_owner = false) {
  Fd its_input;
  EXPECT_TRUE(MakePipe(its_input, input));
  return Spawn({.command = {"/bin/cat"},
                .descriptors = {its_input.get(), kDevNull, kDevNull},
                .outlives_owner = outlives_owner});
}

TEST(ChildProcessTest, ReplacingTheOwnerKillsAndReapsTheChild) {
  Fd input;
  ChildProcess child = SpawnCat(input);
  const pid_t pid = child.pid();
  ASSERT_FALSE(child.HasEnded());
  child = ChildProcess();
  EXPECT_EQ(WaitForChild(pid), -1);
  EXPECT_EQ(errno, ECHILD);
}

TEST(ChildProcessTest, AChildMayOutliveItsOwner) {
  Fd input;
  const pid_t pid = SpawnCat(input, true).pid();
  input.Reset();
  EXPECT_EQ(WaitForChild(pid), 0);
}

TEST(ChildProcessTest, AwaitingTheEndNeitherKillsNorReaps) {
  Fd input;
  ChildProcess child = SpawnCat(input);
  EXPECT_FALSE(child.AwaitEnd(0ms));
  input.Reset();
  EXPECT_TRUE(child.AwaitEnd(kNoTimeout));
  EXPECT_TRUE(child.HasEnded());
  EXPECT_EQ(child.Wait(), 0);
  EXPECT_FALSE(child);
}

TEST(ChildProcessTest, AStopRequestKillsTheChild) {
  Fd input;
  std::stop_source stop;
  stop.request_stop();
  EXPECT_EQ(SpawnCat(input).Wait(kNoTimeout, stop.get_token()), SIGKILL);
}

TEST(ChildProcessTest, AnEmptyOwnerWaitsForNoOtherChild) {
  Fd input;
  ChildProcess other = SpawnCat(input);
  EXPECT_EQ(ChildProcess().Wait(), -1);
  EXPECT_EQ(ChildProcess().Wait(0ms), -1);
  EXPECT_FALSE(other.HasEnded());
}

TEST(ChildProcessTest, CapturesBoundedOutput) {
  const SpawnOptions shell{.command = {"/bin/sh", "-c", "/bin/cat; echo wrong >&2; exit 2"}};
  const Captured apart = Capture(shell, {.input = "answer", .most_output = 4});
  EXPECT_EQ(apart.status, W_EXITCODE(2, 0));
  EXPECT_EQ(apart.output, "answ");
  EXPECT_EQ(apart.errors, "wron");
  EXPECT_EQ(Capture(shell, {.input = "a ", .joins_errors = true}).output, "a wrong\n");
  EXPECT_EQ(Capture({.command = {"/no/such/program"}}, {}).error, ENOENT);
}

TEST(ChildProcessTest, InheritsTheEnvironmentOnRequest) {
  ASSERT_NE(environ[0], nullptr);
  const Captured run = Capture({.command = {"/usr/bin/env"}, .inherits_environment = true}, {});
  EXPECT_TRUE(run.output.starts_with(environ[0]));
}

TEST(ChildProcessTest, GivenVariablesReplaceInheritedOnes) {
  ASSERT_EQ(setenv("SWARM_TEST_REPLACED", "old", 1), 0);
  const Captured run = Capture({.command = {"/bin/sh", "-c", "echo $SWARM_TEST_REPLACED"},
                                .environment = {"SWARM_TEST_REPLACED=new"},
                                .inherits_environment = true},
                               {});
  EXPECT_EQ(run.output, "new\n");
}

}  // namespace
}  // namespace swarm::base
