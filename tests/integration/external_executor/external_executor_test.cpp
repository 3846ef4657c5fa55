// Tests the tools for authors of Python executors: the installed template and conformance command,
// and the template on real nodes. The steps are those of docs/plugin-author.md.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <map>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

class ExternalExecutorTest : public testing::Test {
 protected:
  void SetUp() override {
    Good(Execute({"cmake", "--install", BuildDirectory(), "--component", "libraries", "--prefix",
                  folder_ / "usr"}));
    for (const char* part : {"/sdk", "/executor-conformance"}) {
      Good(Execute({"cmake", "--install", BuildDirectory() + part, "--component", "swarmd",
                    "--prefix", folder_ / "usr"}));
    }
    std::filesystem::copy(Templates() + "/executor-python", folder_ / "mine");
  }
  virtual std::string Templates() const { return folder_ / "usr/share/swarmd/templates"; }
  std::string Program() const { return folder_ / "mine/executor.py"; }
  std::string Entry(const std::string& name) const {
    return "{use: external, name: " + name + ", command: [" + Program() + "]}";
  }
  void EditProgram(const std::string& from, const std::string& to) const {
    std::string text = ReadText(Program());
    ASSERT_THAT(text, HasSubstr(from));
    WriteText(Program(), text.replace(text.find(from), from.size(), to));
  }
  // Each case starts Python, so a busy machine needs more time than `Execute` allows. Standard
  // output and error are both in `out`.
  Finished Conformance(const Words& arguments) const {
    const std::string log = folder_ / "conformance.log";
    WriteText(log, "");
    // The empty --gtest_output keeps the command's cases out of this suite's report.
    Process command(
        Words{folder_ / "usr/bin/swarm-executor-conformance", "--gtest_output="} + arguments, log);
    return {.code = command.Wait(6min), .out = ReadText(log), .err = ""};
  }
  Finished WithFault(const std::string& fault, const std::string& cases) const {
    WriteText(folder_ / "fault", fault);
    return Conformance({"--gtest_filter=" + cases, "/usr/bin/python3",
                        SourceDirectory() + "/plugins/executor-external/tests/faulty.py",
                        folder_ / "mine", folder_ / "fault"});
  }

  // Returns the process ID of the plugin program `name`, or 0 unless it is ready.
  static int ProgramPid(const Member& node, const std::string& name) {
    const std::string rows =
        node.Ctl({"plugin", "ls", "--format", "{{.Name}} {{.State}} {{.PID}}"}).out;
    const std::string start = name + " READY ";
    const std::size_t at = rows.find(start);
    return at == std::string::npos ? 0 : std::stoi(rows.substr(at + start.size()));
  }
  // The state and process ID of each task that the service has ever had.
  static std::map<std::string, std::string> TasksOf(const Member& node,
                                                    const std::string& service) {
    std::map<std::string, std::string> out;
    for (const TaskRow& task : Tasks(node, service)) {
      out[task.id] = task.state + " " + TaskField(node, task.id, "Pid");
    }
    return out;
  }
  static bool ProcessIsAlive(int pid) {
    const std::string stat = ReadText("/proc/" + std::to_string(pid) + "/stat");
    return !stat.empty() && !stat.contains(") Z ");
  }

  TemporaryFolder folder_;
};

// The parameter is "installed", or an earlier release whose template must still work unchanged.
class PythonTemplateTest : public ExternalExecutorTest,
                           public testing::WithParamInterface<std::string> {
 protected:
  std::string Templates() const override {
    if (GetParam() == "installed") return ExternalExecutorTest::Templates();
    return SourceDirectory() + "/tests/compatibility/plugins/" + GetParam();
  }
};

// GoogleTest allows no dots in the name of a case.
std::string CaseName(const testing::TestParamInfo<std::string>& release) {
  std::string name = release.param;
  std::replace(name.begin(), name.end(), '.', '_');
  return name;
}

INSTANTIATE_TEST_SUITE_P(Releases, PythonTemplateTest,
                         testing::ValuesIn(Words{"installed"} +
                                           ReleasesWithTemplate("executor-python")),
                         CaseName);

TEST_P(PythonTemplateTest, TheTemplatePassesTheConformanceCommand) {
  const Finished run = Conformance({Program()});
  EXPECT_EQ(run.code, 0) << run.out;
  for (const std::string suite : {"ExecutorSuite", "ProgramSuite", "(Call|Field)Suite"}) {
    EXPECT_THAT(run.out, testing::ContainsRegex(" OK ] " + suite));
  }
  EXPECT_THAT(run.out, Not(HasSubstr("SKIPPED")));
}

TEST_F(ExternalExecutorTest, TheTemplatePassesWithImages) {
  if (Execute({"unshare", "--mount", "true"}).code != 0) {
    GTEST_SKIP() << "this process lacks the right to mount";
  }
  const Finished run =
      Conformance({Program(), "--images", "--gtest_filter=FieldSuite.*:*.Exec_*:*Reboot*"});
  EXPECT_EQ(run.code, 0) << run.out;
  EXPECT_THAT(run.out, HasSubstr("[       OK ] FieldSuite.root/0"));
  EXPECT_THAT(run.out, Not(HasSubstr("ExecutorSuite.")));
}

TEST_F(ExternalExecutorTest, AProgramFailsForEachFieldThatItIgnores) {
  // `ports` is left out because its case takes a minute to fail, and `cpu_limit` because its case
  // fails only on an idle machine.
  Words fields = {"image",  "hostname",  "user",         "groups",        "secrets", "configs",
                  "mounts", "read_only", "memory_limit", "process_limit", "volumes"};
  if (geteuid() == 0) fields = fields + Words{"network", "root"};
  std::string fault = "ignores";
  for (const std::string& field : fields) fault += " " + field;
  const Finished run = WithFault(fault, "FieldSuite.*");
  EXPECT_EQ(run.code, 1);
  for (const std::string& field : fields) {
    EXPECT_THAT(run.out, HasSubstr("[  FAILED  ] FieldSuite." + field + "/0"));
    EXPECT_THAT(run.out, testing::ContainsRegex("\n    [A-Za-z0-9 ]+ " + field + " = [0-9]+;\n"));
  }
}

TEST_F(ExternalExecutorTest, WrongProgramsFailTheConformanceCommand) {
  const std::vector<std::array<std::string, 3>> cases = {
      {"wrong exit code", "ExecutorSuite.TellsTheExitCode/0", "Set once the task has ended"},
      {"no tail", "ProgramSuite.LogsHaveATailAndABeginning/0", "only the last ones"},
      {"signals the group", "ProgramSuite.ASignalReachesOnlyTheMainProcess/0",
       "main process alone"},
      {"misses a reboot", "ProgramSuite.ARebootEndsTheTasks/0", "A reboot ends the program"},
      {"always healthy", "CallSuite.CheckHealth_ReturnsTheExitCodeAndTheOutput/0",
       "rpc CheckHealth"}};
  for (const auto& [fault, name, rule] : cases) {
    const Finished run = WithFault(fault, name);
    EXPECT_EQ(run.code, 1);
    EXPECT_THAT(run.out, HasSubstr("[  FAILED  ] " + name));
    EXPECT_THAT(run.out, HasSubstr(rule));
  }
  const Finished silent = Conformance({"false"});
  EXPECT_EQ(silent.code, 1);
  EXPECT_THAT(silent.out, HasSubstr("cannot be tested: its program exited with code 1"));
  EXPECT_EQ(Conformance({}).code, 2);
}

TEST_P(PythonTemplateTest, TasksOutliveTheProgramItsReplacementAndTheNode) {
  TestCluster cluster({.executor = Entry("python")});
  ASSERT_TRUE(cluster.StartNode("m"));
  TestNode& node = cluster["m"];
  node.GoodCtl({"service", "create", "--name", "clock", "--label", "swarm.executor=python",
                "--replicas", "2", "--image", "none", "--env", "SLOT={{.Task.Slot}}", "--args",
                "sh,-c,echo slot $SLOT; exec sleep 3600"});
  ASSERT_TRUE(Eventually([&] { return RunningTasks(node, "clock") == 2; }, 60s));
  const auto tasks = TasksOf(node, "clock");
  const auto expect_same_tasks = [&] {
    EXPECT_TRUE(Eventually(
        [&] {
          const std::string logs = node.Ctl({"service", "logs", "clock"}).out;
          return logs.contains("slot 1") && logs.contains("slot 2");
        },
        60s));
    EXPECT_EQ(TasksOf(node, "clock"), tasks);
    for (const auto& [id, row] : tasks)
      EXPECT_TRUE(ProcessIsAlive(std::stoi(row.substr(row.rfind(' ')))));
  };
  expect_same_tasks();

  const int first = ProgramPid(node, "python");
  ASSERT_GT(first, 0);
  ASSERT_EQ(kill(first, SIGKILL), 0);
  ASSERT_TRUE(Eventually(
      [&] {
        const int pid = ProgramPid(node, "python");
        return pid != 0 && pid != first;
      },
      60s));
  expect_same_tasks();

  EditProgram("VERSION = \"1\"", "VERSION = two");
  const Finished broken = node.Ctl({"plugin", "restart", "python"});
  EXPECT_NE(broken.code, 0);
  EXPECT_THAT(broken.err, HasSubstr("NameError: name 'two' is not defined"));
  EXPECT_THAT(node.log(), HasSubstr("Traceback"));
  EditProgram("VERSION = two", "VERSION = \"2\"");
  EXPECT_THAT(node.GoodCtl({"plugin", "restart", "python"}), HasSubstr("is ready: version 2"));
  expect_same_tasks();

  // Not even a program that hangs outlives its node.
  const int last = ProgramPid(node, "python");
  ASSERT_GT(last, 0);
  ASSERT_EQ(kill(last, SIGSTOP), 0);
  node.Kill();
  EXPECT_TRUE(Eventually([&] { return !ProcessIsAlive(last); }, 60s));
  ASSERT_TRUE(node.StartAsEntered());
  expect_same_tasks();

  node.GoodCtl({"service", "rm", "clock"});
  for (const auto& [id, row] : tasks) {
    const int pid = std::stoi(row.substr(row.rfind(' ')));
    EXPECT_TRUE(Eventually([pid] { return !ProcessIsAlive(pid); }, 60s));
  }
}

TEST_F(ExternalExecutorTest, ATaskWhoseProgramIsNoLongerConfiguredDoesNotRunTwice) {
  TestCluster cluster({.executor = Entry("python")});
  ASSERT_TRUE(cluster.StartNode("m"));
  TestNode& node = cluster["m"];
  node.GoodCtl({"service", "create", "--name", "nap", "--label", "swarm.executor=python", "--image",
                "none", "--args", "sleep,3600", "--restart-delay", "0s", "--update-monitor",
                "100ms"});
  ASSERT_TRUE(Eventually([&] { return RunningTasks(node, "nap") == 1; }, 60s));
  const auto tasks = TasksOf(node, "nap");
  const int pid = std::stoi(TaskField(node, tasks.begin()->first, "Pid"));

  ASSERT_TRUE(node.Stop());
  node.Configure("plugins: {executor: [{use: sim}]}\n");
  ASSERT_TRUE(node.StartAsEntered());
  EXPECT_TRUE(Eventually(
      [&] {
        return node.Ctl({"service", "ps", "nap", "--no-trunc"})
                   .out.find("`swarmctl service update --force nap`") != std::string::npos;
      },
      60s));
  EXPECT_EQ(TasksOf(node, "nap"), tasks);

  ASSERT_GT(pid, 1);
  ASSERT_EQ(kill(pid, SIGKILL), 0);
  node.GoodCtl({"service", "update", "--force", "nap", "--label-rm", "swarm.executor", "--wait"});
  EXPECT_EQ(TasksOf(node, "nap").size(), 2U);
}

TEST_F(ExternalExecutorTest, AWorkerRunsSeveralProgramsAndReportsTheBrokenOne) {
  TestCluster cluster({.executor = "{use: sim}"});
  ASSERT_TRUE(cluster.StartNode("m"));
  TestNode& manager = cluster["m"];
  cluster.defaults().executor = "{use: sim}, " + Entry("one") + ", " + Entry("two") +
                                ", {use: external, name: broken, command: [/no/such/program]}";
  ASSERT_TRUE(cluster.StartNode("w", "worker"));
  TestNode& worker = cluster["w"];
  manager.GoodCtl({"service", "create", "--name", "nap", "--label", "swarm.executor=two", "--image",
                   "none", "--args", "sleep,3600"});
  ASSERT_TRUE(Eventually([&] { return RunningTasks(manager, "nap") == 1; }, 60s));
  const std::string task = Tasks(manager, "nap").at(0).id;
  EXPECT_TRUE(std::filesystem::exists(worker.state() + "/executor-two/state/" + task));

  ASSERT_TRUE(Eventually([&] { return ProgramPid(worker, "one") != 0; }, 60s));
  const int one = ProgramPid(worker, "one");
  const int two = ProgramPid(worker, "two");
  worker.GoodCtl({"plugin", "restart", "two"});
  EXPECT_EQ(ProgramPid(worker, "one"), one);
  EXPECT_NE(ProgramPid(worker, "two"), two);
  EXPECT_THAT(worker.Ctl({"plugin", "restart", "three"}).err,
              HasSubstr("this node can restart broken, one, two"));
  EXPECT_THAT(manager.Ctl({"plugin", "ls", "-q"}).err, HasSubstr("{use: external}"));
  EXPECT_TRUE(Eventually(
      [&] {
        return manager.Ctl({"node", "inspect", "w"}).out.find("cannot start /no/such/program") !=
               std::string::npos;
      },
      60s));
}

}  // namespace
}  // namespace swarm::test
