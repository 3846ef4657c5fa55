// The steps of "Start in safe mode" in docs/operating.md. What happens over minutes, and with
// several managers, is tested in tests/simulation/nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <set>
#include <sstream>
#include <string>

#include "role_group.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

class SafeModeTest : public testing::Test {
 protected:
  // Tasks outlive their nodes.
  ~SafeModeTest() override {
    for (const char* service : {"kept", "harmful", "later"}) {
      for (const pid_t pid : Running(service)) kill(pid, SIGKILL);
    }
  }

  // Each task adds its process id to the service's file.
  Finished Create(const std::string& service) {
    WriteText(folder_ / "task.sh", "echo $$ >> \"$1\"; exec sleep 300\n");
    return group_.Ctl(
        "m1", {"service", "create", "--name", service, "--mode", "global", "--image", "any",
               "--command", "/bin/sh", "--args", folder_ / "task.sh" + "," + folder_ / service});
  }
  std::set<pid_t> Running(const std::string& service) const {
    std::set<pid_t> running;
    std::istringstream pids(ReadText(folder_ / service));
    for (pid_t pid = 0; pids >> pid;) {
      if (ReadText("/proc/" + std::to_string(pid) + "/cmdline").starts_with("sleep"))
        running.insert(pid);
    }
    return running;
  }
  bool Logs(const std::string& node, const std::string& text) {
    return Eventually([&] { return group_[node].log().find(text) != std::string::npos; });
  }

  const TemporaryFolder folder_;
  RoleGroup group_;
};

TEST_F(SafeModeTest, AServiceIsRemovedAndNoTaskChangesUntilTheNextNormalStart) {
  ASSERT_TRUE(group_.Add("m1")) << group_.logs();
  // On a worker the flag changes nothing.
  ASSERT_TRUE(group_.Add("w1", "worker")) << group_.logs();
  ASSERT_TRUE(group_.Stop("w1"));
  ASSERT_TRUE(group_.Start("w1", {"--safe-mode"})) << group_.logs();
  EXPECT_THAT(group_["w1"].log(), HasSubstr("--safe-mode is ignored"));
  for (const char* service : {"kept", "harmful"}) {
    ASSERT_EQ(Create(service).code, 0);
    ASSERT_TRUE(Eventually([&] { return Running(service).size() == 2; })) << group_.logs();
  }
  ASSERT_TRUE(Eventually([&] { return group_["m1"].TasksIn("RUNNING") == 4; }));
  const std::set<pid_t> kept = Running("kept");

  ASSERT_TRUE(group_.Stop("m1"));
  ASSERT_TRUE(group_.Start("m1", {"--safe-mode"})) << group_["m1"].log();
  EXPECT_THAT(group_["m1"].log(), HasSubstr("SAFE MODE"));
  const Finished removed = group_.Ctl("m1", {"service", "remove", "harmful"});
  ASSERT_EQ(removed.code, 0) << removed.err;
  ASSERT_EQ(Create("later").code, 0);
  const Finished services =
      Execute({"curl", "--silent", "--fail", "--unix-socket",
               group_["m1"].folder() / "swarmd-docker.sock", "http://localhost/services"});
  EXPECT_THAT(services.out, testing::AllOf(HasSubstr("\"kept\""), Not(HasSubstr("\"harmful\""))));
  const std::string refusal = "the leading manager m1 is in safe mode";
  EXPECT_THAT(group_.Ctl("m1", {"service", "logs", "kept"}).err, HasSubstr(refusal));
  EXPECT_THAT(group_.Ctl("m1", {"leave", "--force"}).err, HasSubstr("is in safe mode"));
  EXPECT_TRUE(Logs("w1", refusal)) << group_["w1"].log();
  EXPECT_THAT(Running("harmful"), SizeIs(2));
  EXPECT_THAT(Running("later"), IsEmpty());

  ASSERT_TRUE(group_.Stop("m1"));
  ASSERT_TRUE(group_.Start("m1")) << group_["m1"].log();
  EXPECT_TRUE(Eventually([&] { return Running("harmful").empty(); })) << group_.logs();
  EXPECT_TRUE(Eventually([&] { return Running("later").size() == 2; })) << group_.logs();
  EXPECT_EQ(Running("kept"), kept);
  RemoveServices(group_["m1"]);
}

TEST_F(SafeModeTest, ALockedManagerIsUnlockedInSafeMode) {
  ASSERT_TRUE(group_.Add("m1", "manager", {"--autolock"})) << group_.logs();
  const std::string shown = group_.Ctl("m1", {"cluster", "unlock-key"}).out;
  ASSERT_THAT(shown, HasSubstr("SWMKEY"));
  WriteText(folder_ / "key", shown.substr(shown.find("SWMKEY"), 52));
  ASSERT_TRUE(Logs("m1", "managers are locked"));
  ASSERT_TRUE(group_.Stop("m1"));
  ASSERT_FALSE(group_.Start("m1", {"--safe-mode"}));
  const Finished unlocked =
      Execute({"sh", "-c", R"(exec "$0" --socket "$1" unlock < "$2")",
               BuildDirectory() + "/bin/swarmctl", group_["m1"].socket(), folder_ / "key"});
  EXPECT_EQ(unlocked.code, 0) << unlocked.err << group_.logs();
  EXPECT_EQ(group_.Ctl("m1", {"service", "ls"}).code, 0);
  EXPECT_THAT(group_["m1"].log(), HasSubstr("SAFE MODE"));
}

TEST_F(SafeModeTest, AnEmptyStateFolderIsRefused) {
  EXPECT_FALSE(group_.Add("m1", "manager", {"--safe-mode"}));
  EXPECT_EQ(group_["m1"].process().Wait(), 1);
  EXPECT_THAT(group_["m1"].log(), HasSubstr(group_["m1"].state() + " holds no cluster"));
  EXPECT_FALSE(std::filesystem::exists(group_["m1"].state() + "/certificates"));
}

}  // namespace
}  // namespace swarm::test
