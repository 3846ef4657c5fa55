// The steps of "Start in safe mode" in docs/reference/operating.md. What happens over minutes, and
// with several managers, is tested in tests/simulation/nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <set>
#include <sstream>
#include <string>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

class SafeModeTest : public testing::Test {
 protected:
  // Kills the tasks' processes, because they outlive their nodes.
  ~SafeModeTest() override {
    for (const char* service : {"kept", "harmful", "later"}) {
      for (const pid_t pid : Running(service)) kill(pid, SIGKILL);
    }
  }

  // Each task adds its process id to the service's file.
  Finished Create(const std::string& service) {
    WriteText(folder_ / "task.sh", "echo $$ >> \"$1\"; exec sleep 300\n");
    return group_["m1"].Ctl({"service", "create", kAsProcess, "--name", service, "--mode", "global",
                             "--image", "any", "--command", "/bin/sh", "--args",
                             folder_ / "task.sh" + "," + folder_ / service});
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
  TestCluster group_{{.ctl_timeout = "20s"}, AtEnd::kKill};
};

TEST_F(SafeModeTest, AServiceIsRemovedAndNoTaskChangesUntilTheNextNormalStart) {
  ASSERT_TRUE(group_.StartNode("m1")) << group_.Logs();
  // On a worker the flag changes nothing.
  ASSERT_TRUE(group_.StartNode("w1", "worker")) << group_.Logs();
  ASSERT_TRUE(group_["w1"].Stop());
  ASSERT_TRUE(group_["w1"].Start({"--safe-mode"})) << group_.Logs();
  EXPECT_THAT(group_["w1"].log(), HasSubstr("--safe-mode is ignored"));
  for (const char* service : {"kept", "harmful"}) {
    ASSERT_EQ(Create(service).code, 0);
    ASSERT_TRUE(Eventually([&] { return Running(service).size() == 2; })) << group_.Logs();
  }
  ASSERT_TRUE(Eventually([&] { return group_["m1"].TasksIn("RUNNING") == 4; }));
  const std::set<pid_t> kept = Running("kept");

  ASSERT_TRUE(group_["m1"].Stop());
  ASSERT_TRUE(group_["m1"].Start({"--safe-mode"})) << group_["m1"].log();
  EXPECT_THAT(group_["m1"].log(), HasSubstr("SAFE MODE"));
  const Finished removed = group_["m1"].Ctl({"service", "remove", "harmful"});
  ASSERT_EQ(removed.code, 0) << removed.err;
  ASSERT_EQ(Create("later").code, 0);
  const Finished services = Execute({"curl", "--silent", "--fail", "--unix-socket",
                                     group_["m1"].docker_socket(), "http://localhost/services"});
  EXPECT_THAT(services.out, testing::AllOf(HasSubstr("\"kept\""), Not(HasSubstr("\"harmful\""))));
  const std::string refusal = "the leading manager m1 is in safe mode";
  EXPECT_THAT(group_["m1"].Ctl({"service", "logs", "kept"}).err, HasSubstr(refusal));
  EXPECT_THAT(group_["m1"].Ctl({"leave", "--force"}).err, HasSubstr("is in safe mode"));
  EXPECT_TRUE(Logs("w1", refusal)) << group_["w1"].log();
  EXPECT_THAT(Running("harmful"), SizeIs(2));
  EXPECT_THAT(Running("later"), IsEmpty());

  ASSERT_TRUE(group_["m1"].Stop());
  ASSERT_TRUE(group_["m1"].Start()) << group_["m1"].log();
  EXPECT_TRUE(Eventually([&] { return Running("harmful").empty(); })) << group_.Logs();
  EXPECT_TRUE(Eventually([&] { return Running("later").size() == 2; })) << group_.Logs();
  EXPECT_EQ(Running("kept"), kept);
  RemoveServices(group_["m1"]);
}

TEST_F(SafeModeTest, ALockedManagerIsUnlockedInSafeMode) {
  ASSERT_TRUE(group_.StartNode("m1", "manager", {"--autolock"})) << group_.Logs();
  const std::string shown = group_["m1"].Ctl({"cluster", "unlock-key"}).out;
  ASSERT_THAT(shown, HasSubstr("SWMKEY"));
  WriteText(folder_ / "key", shown.substr(shown.find("SWMKEY"), 52));
  ASSERT_TRUE(Logs("m1", "managers are locked"));
  ASSERT_TRUE(group_["m1"].Stop());
  ASSERT_FALSE(group_["m1"].Start({"--safe-mode"}));
  const Finished unlocked =
      Execute({"sh", "-c", R"(exec "$0" --socket "$1" unlock < "$2")",
               BuildDirectory() + "/bin/swarmctl", group_["m1"].socket(), folder_ / "key"});
  EXPECT_EQ(unlocked.code, 0) << unlocked.err << group_.Logs();
  EXPECT_EQ(group_["m1"].Ctl({"service", "ls"}).code, 0);
  EXPECT_THAT(group_["m1"].log(), HasSubstr("SAFE MODE"));
}

TEST_F(SafeModeTest, AnEmptyStateFolderIsRefused) {
  EXPECT_FALSE(group_.StartNode("m1", "manager", {"--safe-mode"}));
  EXPECT_EQ(group_["m1"].process().Wait(), 1);
  EXPECT_THAT(group_["m1"].log(), HasSubstr(group_["m1"].state() + " holds no cluster"));
  EXPECT_FALSE(std::filesystem::exists(group_["m1"].state() + "/certificates"));
}

}  // namespace
}  // namespace swarm::test
