// Commands, copies and usage of processes, beyond what the conformance suites ask.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "conformance/access_suite.h"
#include "process_fixture.h"
#include "supervisor/usage.h"
#include "task_io/messages.h"

namespace swarm::executor_process {
namespace {

using conformance::AccessClient;
using conformance::ExecSuite;
using conformance::FilesSuite;
using conformance::PortsSuite;
using conformance::UsageSuite;

std::unique_ptr<conformance::ExecutorRig> RigWithGroups() { return std::make_unique<ProcessRig>(); }

std::unique_ptr<conformance::ExecutorRig> RigWithoutGroups() {
  auto rig = std::make_unique<ProcessRig>();
  rig->options().rules.cgroup_parent.clear();
  rig->Restart();
  return rig;
}

SWARM_INSTANTIATE_ACCESS_SUITES(Process, testing::Values(conformance::ExecutorFactory{
                                             "process", &RigWithGroups}));
INSTANTIATE_TEST_SUITE_P(WithoutControlGroups, UsageSuite,
                         testing::Values(conformance::ExecutorFactory{"process",
                                                                      &RigWithoutGroups}));

class ProcessAccessTest : public ProcessFixture {
 protected:
  AccessClient Started() {
    Make([&](pb::ContainerSpec& c) { rig_.RunForever(c); });
    const StepResult started = StartUp();
    EXPECT_TRUE(started.status.ok()) << started.status;
    return {rig_, *controller_};
  }
  void Put(const std::string& name, const std::string& text) {
    const std::filesystem::path path = rig_.folder() + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }
};

TEST_F(ProcessAccessTest, CommandsAndCopiesHaveTheTasksUserAndMounts) {
  SWARM_NEEDS(CAP_SYS_ADMIN);
  const std::string memory = rig_.folder() + "/memory";
  container().set_user("1234:1234");
  container().set_hostname("inside");
  pb::Mount& mount = *container().add_mounts();
  mount.set_type(pb::Mount::TMPFS);
  mount.set_target(memory);
  Put("private", "of root");
  std::filesystem::permissions(rig_.folder() + "/private", std::filesystem::perms::owner_read);
  AccessClient client = Started();

  const std::string archive = conformance::MakeTar({{"file", '0', "text", 04755}});
  const auto written = client.Complete(client.WriteFiles(memory), archive);
  EXPECT_TRUE(written.status.ok()) << written.status;
  EXPECT_FALSE(std::filesystem::exists(memory + "/file"));
  EXPECT_EQ(client.Shell("id -u; uname -n; stat -c %u " + memory + "/file >/dev/stdout").output,
            "1234\ninside\n1234\n");
  EXPECT_EQ(client.Shell("cat /proc/self/cgroup").output,
            ReadWhole("/proc/" + std::to_string(View().record.process) + "/cgroup"));
  EXPECT_EQ(client.Complete(client.ReadFiles(rig_.folder() + "/private")).status.code(),
            Code::kPermissionDenied);
  EXPECT_EQ(client.Complete(client.WriteFiles(rig_.folder()), archive).status.code(),
            Code::kPermissionDenied);

  ExecOptions options;
  for (const char* user : {"root", "1234:0"}) {
    options.user = user;
    EXPECT_THAT(client.Shell("true", options).status.message(),
                testing::HasSubstr("runs as 1234:1234, so its commands do too"));
  }
  options.user = "1234:1234";
  EXPECT_EQ(client.Shell("true", options).exit_code, 0);
  const auto socket = std::filesystem::status(rig_.TaskFile("access")).permissions();
  EXPECT_EQ(static_cast<int>(socket), 0600);
}

TEST_F(ProcessAccessTest, ATaskOfRootMayRunCommandsAsAnotherUser) {
  SWARM_NEEDS(CAP_SETUID);
  ExecOptions options;
  options.user = "1234";
  EXPECT_EQ(Started().Shell("id -u", options).output, "1234\n");
}

TEST_F(ProcessAccessTest, ACommandEndsAlthoughItsChildrenKeepItsOutput) {
  AccessClient client = Started();
  EXPECT_EQ(client.Shell("sleep 3600 & echo left").output, "left\n");
  EXPECT_EQ(client.Shell("yes & exit 4").exit_code, 4);
  ExecOptions options;
  options.env = {"LONG=" + std::string(200'000, 'x')};
  EXPECT_EQ(client.Shell("true", options).status.code(), Code::kInvalidArgument);
}

TEST_F(ProcessAccessTest, ASupervisorOfAnEarlierReleaseStillGivesUsage) {
  AccessClient client = Started();
  std::filesystem::remove(rig_.TaskFile("access"));
  EXPECT_THAT(client.Shell("true").status.message(), testing::HasSubstr("update --force"));
  EXPECT_EQ(client.Usage()->processes, 1U);
}

TEST_F(ProcessAccessTest, UsageIsReadFromControlGroupsOfEitherVersion) {
  const auto figures = [&](const std::string& group) {
    const TaskUsage usage =
        ReadUsage({{rig_.folder() + "/absent", {}}, {rig_.folder() + group, {}}}, 0);
    return std::vector<std::uint64_t>{usage.cpu_nanos,
                                      usage.memory_bytes,
                                      usage.memory_limit_bytes,
                                      usage.processes,
                                      usage.disk_read_bytes.value_or(0),
                                      usage.disk_written_bytes.value_or(0)};
  };
  Put("v1/cpuacct.usage", "5000\n");
  Put("v1/memory.usage_in_bytes", "900\n");
  Put("v1/memory.limit_in_bytes", "9223372036854771712\n");
  Put("v1/memory.stat", "inactive_file 1\ntotal_inactive_file 100\n");
  Put("v1/pids.current", "3\n");
  Put("v1/blkio.throttle.io_service_bytes_recursive",
      "8:0 Read 1\n8:0 Write 2\n8:1 Read 4\nTotal 7\n");
  EXPECT_THAT(figures("/v1"), testing::ElementsAre(5000, 800, 0, 3, 5, 2));
  Put("v2/cpu.stat", "usage_usec 7\nuser_usec 5\n");
  Put("v2/memory.current", "900\n");
  Put("v2/memory.max", "4096\n");
  Put("v2/memory.stat", "active_file 1\ninactive_file 200\n");
  Put("v2/pids.current", "2\n");
  Put("v2/io.stat", "8:0 rbytes=1 wbytes=2 rios=9\n8:1 rbytes=4 wbytes=8 rios=9\n");
  EXPECT_THAT(figures("/v2"), testing::ElementsAre(7000, 700, 4096, 2, 5, 10));

  TaskUsage usage;
  AddNetworkUsage("Inter-| Receive\n    lo: 9 0 0 0 0 0 0 0 9 0\n  eth0:11 1 0 0 0 0 0 0 22 1\n",
                  &usage);
  EXPECT_EQ(usage.network_received_bytes, 11U);
  EXPECT_EQ(usage.network_sent_bytes, 22U);
}

TEST(HealthOutputTest, IsOneValidLineAndIsCutInTheMiddle) {
  EXPECT_EQ(task_io::WithHealthOutput("ill", " \n"), "ill");
  EXPECT_EQ(task_io::WithHealthOutput("ill", "exit code 1: a\r\n\tb\x1b\xff\n"),
            "ill; the last health check said: exit code 1: a b \xef\xbf\xbd");
  std::string said = "first";
  for (int i = 0; i < 2000; ++i) said += "\xc3\xa9";
  const std::string error = task_io::WithHealthOutput("", said + "\nlast\n");
  EXPECT_THAT(error, testing::MatchesRegex(".*: first(\xc3\xa9){95} ... (\xc3\xa9){295} last"));
}

}  // namespace
}  // namespace swarm::executor_process
