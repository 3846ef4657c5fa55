// Tests faults around a container, and what they leave behind.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <signal.h>
#include <sys/file.h>

#include "oci_rig.h"
#include "supervisor/proc_stat.h"
#include "swarm/progress.h"

namespace swarm::executor_oci {
namespace {

using supervisor::Eventually;
using testing::HasSubstr;
using testing::IsEmpty;

class FaultsTest : public RuntimeFixture {
 protected:
  // Returns what remains of the task: cgroups, runtime state, host mounts and the image's lease.
  std::vector<std::string> Leftovers() {
    const std::string suffix = supervisor::SuffixOf(rig_.folder());
    std::vector<std::string> places = {"/sys/fs/cgroup/swarm-test/task" + suffix,
                                       rig_.folder() + "/run/oci" + suffix + "/task",
                                       rig_.TaskFile("layer")};
    for (const auto& hierarchy : std::filesystem::directory_iterator("/sys/fs/cgroup")) {
      places.push_back(hierarchy.path() / "swarm-test" / ("task" + suffix));
    }
    std::erase_if(places, [](const std::string& path) { return access(path.c_str(), F_OK) != 0; });
    if (supervisor::ReadWhole("/proc/self/mountinfo").find(rig_.folder()) != std::string::npos) {
      places.emplace_back("a mount");
    }
    if (rig_.images.leases() > 0) places.emplace_back("a lease");
    return places;
  }
  void RestartNode() {
    Close();
    rig_.Restart();
    ASSERT_TRUE(TryMake().ok());
  }
};
SWARM_WITH_EACH_RUNTIME(FaultsTest);

TEST_P(FaultsTest, NothingIsLeftAfterAnEndOrAFailedStart) {
  EXPECT_EQ(FailureOf("sleep 999 & exit 3"), "task: non-zero exit (3)");
  EXPECT_THAT(Leftovers(), IsEmpty());
  Forget();
  Make([](pb::ContainerSpec& c) { c.add_command("no-such-program"); });
  EXPECT_THAT(RunToEnd().status.message(),
              testing::AllOf(HasSubstr("no-such-program"), HasSubstr("not found")));
  EXPECT_THAT(Leftovers(), IsEmpty());
}

TEST_P(FaultsTest, KillingTheSupervisorKillsItsContainer) {
  MakeShell("sleep 999");
  ASSERT_TRUE(StartUp().status.ok());
  const supervisor::ProcessRecord record = View().record;
  ASSERT_EQ(kill(record.supervisor, SIGKILL), 0);
  EXPECT_THAT(Run(&Controller::Wait).status.message(),
              HasSubstr("its supervisor or the machine was stopped"));
  EXPECT_TRUE(Eventually([&] { return supervisor::StartTimeOf(record.process) == 0; }));
  Forget();
  EXPECT_THAT(Leftovers(), IsEmpty());
}

TEST_P(FaultsTest, AContainerIsTakenOverWithoutItsImageOrItsRuntime) {
  config().stop_signal = "SIGUSR1";
  MakeShell("trap 'exit 7' USR1; echo ready; sleep 999 & wait");
  ASSERT_TRUE(StartUp().status.ok());
  ASSERT_TRUE(Eventually([&] { return Output() == "ready\n"; }));
  rig_.images.failure = {Code::kUnavailable, "no registry"};
  rig_.options().runtime = "no-such-runtime";
  RestartNode();
  EXPECT_TRUE(Run(&Controller::Start).status.ok());
  EXPECT_EQ(Run(&Controller::Shutdown).exit_code, 7);
}

TEST_P(FaultsTest, AContainerThatIsNoLongerAllowedIsStopped) {
  rig_.options().allowance = *privileges::Allowance::Parse({"all"});
  rig_.Restart();
  Label("swarm.devices", "/dev/kmsg");
  Make([&](pb::ContainerSpec& c) { rig_.RunForever(c); });
  ASSERT_TRUE(StartUp().status.ok());
  Close();
  rig_.options().allowance = privileges::Allowance();
  rig_.Restart();
  EXPECT_FALSE(TryMake().ok());
  EXPECT_TRUE(Eventually([&] { return View().state == supervisor::ProcessState::kAbsent; }));
  EXPECT_THAT(Leftovers(), IsEmpty());
}

TEST_P(FaultsTest, ARestartBetweenAnyTwoStepsStartsItOnce) {
  MakeShell("echo once");
  ASSERT_TRUE(Run(&Controller::Prepare).status.ok());
  RestartNode();
  rig_.networks.Hold();
  const Pending first = Begin(&Controller::Start);
  ASSERT_TRUE(Eventually([&] { return !rig_.networks.requests().empty(); }));
  RestartNode();
  rig_.networks.Release();
  EXPECT_EQ(Output(), "");
  ASSERT_TRUE(Run(&Controller::Start).status.ok());
  EXPECT_TRUE(Run(&Controller::Wait).status.ok());
  EXPECT_EQ(Output(), "once\n");
}

TEST_P(FaultsTest, ANetworkThatFailsKeepsTheCommandFromRunning) {
  rig_.networks.connect = [](const ConnectRequest&) {
    return Status(Code::kFailedPrecondition, "port 80 is taken");
  };
  EXPECT_EQ(FailureOf("echo ran"), "port 80 is taken");
  EXPECT_THAT(Leftovers(), IsEmpty());
  EXPECT_EQ(Output(), "");
}

using SlowStartTest = OciFixture;

TEST_F(SlowStartTest, ItDoesNotKeepTheNodeFromStopping) {
  WriteText(rig_.AddLayer() + "/data/file", "image\n");
  AddMount(pb::Mount::VOLUME, "data", "/data");
  const std::string path = rig_.folder() + "/volumes/.data.lock";
  base::Fd lock(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  ASSERT_EQ(flock(lock.get(), LOCK_EX), 0);
  MakeShell("cat /data/file");
  ASSERT_TRUE(Run(&Controller::Prepare).status.ok());
  const Pending first = Begin(&Controller::Start);
  EXPECT_TRUE(Eventually([&] { return std::filesystem::exists(rig_.TaskFile("bundle")); }));
  Close();
  rig_.Restart();
  lock.Reset();
  ASSERT_TRUE(TryMake().ok());
  ASSERT_TRUE(Eventually([&] { return View().alive(); }));
  EXPECT_TRUE(RunToEnd().status.ok());
  EXPECT_EQ(Output(), "image\n");
}

// Holding the volume's lock simulates a file server that does not answer.
TEST_F(SlowStartTest, ItDoesNotKeepTheTaskFromStopping) {
  WriteText(rig_.AddLayer() + "/data/file", "image\n");
  AddMount(pb::Mount::VOLUME, "data", "/data");
  const std::string path = rig_.folder() + "/volumes/.data.lock";
  const base::Fd lock(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  ASSERT_EQ(flock(lock.get(), LOCK_EX), 0);
  MakeShell("cat /data/file");
  ASSERT_TRUE(Run(&Controller::Prepare).status.ok());
  const Pending start = Begin(&Controller::Start);
  EXPECT_TRUE(Eventually([&] { return std::filesystem::exists(rig_.TaskFile("bundle")); }));
  controller_->Cancel();
  EXPECT_EQ(Await(start).status.code(), Code::kCancelled);
  // Shutdown asks for a retry while the killed processes are still exiting.
  EXPECT_TRUE(Eventually([&] { return Run(&Controller::Shutdown).status.ok(); }));
  EXPECT_EQ(View().state, supervisor::ProcessState::kPrepared);
  EXPECT_EQ(rig_.images.leases(), 0u);
}

using ImageFaultsTest = OciFixture;

TEST_F(ImageFaultsTest, APullReportsProgressAndCanBeCancelled) {
  rig_.images.hangs = true;
  MakeShell("true");
  const auto progress = std::make_shared<std::string>();
  dynamic_cast<ProgressSource&>(*controller_)
      .SetProgressHandler([this, progress](const std::string& text) {
        rig_.Note([progress, text] { *progress = text; });
      });
  const Pending preparing = Begin(&Controller::Prepare);
  EXPECT_TRUE(rig_.Until([&] { return *progress == "pulling busybox"; }));
  controller_->Cancel();
  EXPECT_EQ(Await(preparing).status.code(), Code::kCancelled);
  Forget();
  EXPECT_EQ(rig_.images.leases(), 0u);
}

TEST_F(ImageFaultsTest, ReasonsNameTheCause) {
  Make([](pb::ContainerSpec&) {});
  EXPECT_EQ(RunToEnd().status.message(),
            "no command specified: the image busybox has none, so the service must name one");
  EXPECT_EQ(rig_.images.leases(), 0u);
  Forget();
  rig_.images.failure = {Code::kNotFound, "no such image"};
  EXPECT_EQ(FailureOf("true"), "no such image");
  Forget();
  rig_.options().runtime = "no-such-runtime";
  rig_.Restart();
  EXPECT_THAT(
      FailureOf("true"),
      HasSubstr("this node cannot run containers: the program no-such-runtime is not installed"));
  pb::NodeDescription node;
  rig_.executor().Describe([&node](const Result<pb::NodeDescription>& made) { node = *made; });
  EXPECT_THAT(node.engine().labels().at("swarm.unavailable"), HasSubstr("no-such-runtime"));
}

}  // namespace
}  // namespace swarm::executor_oci
