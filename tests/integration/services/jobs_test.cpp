// Tests jobs on a real manager. Each task is a process that appends a mark to a file.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class JobsTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(manager_.Start()) << manager_.log(); }

  // `command` is a shell command, and must have no comma.
  Finished Create(const std::string& command, std::vector<std::string> more) {
    std::vector<std::string> line = {"service", "create", kAsProcess, "--name",        "job",
                                     "--image", "any",    "--mode",   "replicated-job"};
    line.insert(line.end(), {"--args", "sh,-c," + command});
    line.insert(line.end(), more.begin(), more.end());
    return manager_.Ctl(line);
  }
  std::string AppendMarkCommand(const std::string& what) const {
    return "echo " + what + " >> " + marks_file();
  }
  std::string marks_file() const { return manager_.folder() / "left"; }
  std::ptrdiff_t CountMarks(char what) const {
    const std::string text = ReadText(marks_file());
    return std::count(text.begin(), text.end(), what);
  }

  TestNode manager_;
};

TEST_F(JobsTest, EndWhenTheyHaveCompletedAndRunOnceMoreWhenTheyChange) {
  const Finished created = Create(AppendMarkCommand("x"), {"--replicas", "5", "--max-concurrent",
                                                           "2", "--wait", "--timeout", "50s"});
  EXPECT_EQ(created.code, 0) << created.err;
  EXPECT_THAT(created.err, HasSubstr("job: 5/5 completed\n"));
  EXPECT_EQ(CountMarks('x'), 5);
  EXPECT_THAT(manager_.Ctl({"service", "ls"}).out, HasSubstr("5/5 completed"));
  const Finished again =
      manager_.Ctl({"service", "update", "job", "--force", "--wait", "--timeout", "50s"});
  EXPECT_EQ(again.code, 0) << again.err;
  EXPECT_EQ(CountMarks('x'), 10);
}

TEST_F(JobsTest, ReportAFailureThatIsNotRetried) {
  const Finished failed = Create("exit 3", {"--restart-max-attempts", "1", "--restart-delay",
                                            "50ms", "--wait", "--timeout", "50s"});
  EXPECT_EQ(failed.code, 255);
  EXPECT_THAT(failed.err, HasSubstr("Error: service job does not converge: job.0: "));
  EXPECT_THAT(failed.err, HasSubstr("(its restart policy does not start it again)"));
}

TEST_F(JobsTest, GoOnAfterAKilledManagerWithoutRunningTwice) {
  const Finished created = Create(AppendMarkCommand("a") + "; sleep 1; " + AppendMarkCommand("z"),
                                  {"--replicas", "6", "--max-concurrent", "2"});
  ASSERT_EQ(created.code, 0) << created.err;
  ASSERT_TRUE(
      Eventually([this] { return CountMarks('z') >= 1 && CountMarks('a') > CountMarks('z'); }));
  manager_.process().Signal(SIGKILL);
  EXPECT_EQ(manager_.process().Wait(), 128 + SIGKILL);
  ASSERT_TRUE(manager_.Start()) << manager_.log();
  EXPECT_TRUE(Eventually([this] {
    return manager_.Ctl({"service", "ls"}).out.find("6/6 completed") != std::string::npos;
  })) << manager_.Ctl({"service", "ps", "job"}).out;
  EXPECT_EQ(CountMarks('a'), 6);
  EXPECT_EQ(CountMarks('z'), 6);
}

}  // namespace
}  // namespace swarm::test
