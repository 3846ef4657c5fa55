// Tests what happens to the switch (the network namespace that carries the tasks' traffic, see
// switch.h) when swarmd, its owner, or the helper program swarm-switch crashes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <filesystem>

#include "links/links.h"
#include "switch_hosts.h"
#include "switch_lock.h"

namespace swarm::network_overlay {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class SwitchFaultsTest : public HostsTest {
 protected:
  pid_t HelperOf(const std::string& name) const {
    const base::Fd lock(open((hosts_->Folder(name) + "/lock").c_str(), O_RDWR | O_CLOEXEC));
    return lock ? LockedBy(lock.get(), LockPart::kHolder) : 0;
  }
  void KillHelper(const std::string& name) const {
    const pid_t helper = HelperOf(name);
    ASSERT_GT(helper, 0);
    ASSERT_EQ(kill(helper, SIGKILL), 0);
    ASSERT_TRUE(swarm::test::Eventually([&] { return HelperOf(name) == 0; }));
  }

  // Forks a process that takes four steps: start, open the switch, set a network, plug a task.
  // Returns `milliseconds` after it has finished `steps` of them.
  pid_t StartOwner(const std::string& name, std::uint32_t tunnel, int steps, int milliseconds) {
    int pipe_ends[2];
    EXPECT_EQ(pipe2(pipe_ends, O_CLOEXEC), 0);
    const pid_t owner = fork();
    if (owner == 0) {
      close(pipe_ends[0]);
      const auto step = [&] { static_cast<void>(!write(pipe_ends[1], "", 1)); };
      const auto node = hosts_->Make(0, name);
      const TestTask task;
      step();
      if (!hosts_->Open(0, *node).ok()) _exit(1);
      step();
      if (!node->SetNetwork(NetworkOf(name, "10.1.1.", tunnel)).ok()) _exit(2);
      step();
      if (!node->Plug({.task_id = "task",
                       .network_namespace = task.path(),
                       .interfaces = {{name, "10.1.1.7/24", ""}}})
               .ok()) {
        _exit(3);
      }
      step();
      for (;;) pause();
    }
    close(pipe_ends[1]);
    char byte = 0;
    for (int i = 0; i < steps; ++i) EXPECT_EQ(read(pipe_ends[0], &byte, 1), 1) << name << " " << i;
    poll(nullptr, 0, milliseconds);
    close(pipe_ends[0]);
    return owner;
  }
  static void Kill(pid_t owner) {
    int status = 0;
    EXPECT_EQ(kill(owner, SIGKILL), 0);
    EXPECT_EQ(waitpid(owner, &status, 0), owner);
    EXPECT_TRUE(WIFSIGNALED(status)) << WEXITSTATUS(status);
  }
};

TEST_F(SwitchFaultsTest, TheHostIsCleanedUpWheneverTheOwnerIsKilled) {
  std::uint32_t tunnel = 4097;
  for (int steps = 1; steps <= 4; ++steps) {
    Kill(StartOwner("steps" + std::to_string(steps), ++tunnel, steps, 0));
  }
  // Kill the owner at various moments while it opens the switch.
  for (int milliseconds = 2; milliseconds <= 40; milliseconds += 6) {
    Kill(StartOwner("after" + std::to_string(milliseconds), ++tunnel, 1, milliseconds));
  }
  EXPECT_TRUE(swarm::test::Eventually([&] { return hosts_->Clean(0); }, 10s)) << hosts_->Rules(0);
}

TEST_F(SwitchFaultsTest, AHelperThatIsKilledOrHangsIsReplaced) {
  const auto node = hosts_->Make(0, "node");
  ASSERT_EQ(hosts_->Open(0, *node), Status::Ok());
  const TestTask task;
  ASSERT_TRUE(
      node->Plug({.task_id = "t", .network_namespace = task.path(), .interfaces = {}}).ok());
  KillHelper("node");
  EXPECT_EQ(ReachedFrom(task.space, hosts_->At(1), hosts_->Ip(1)), hosts_->Ip(0));
  EXPECT_EQ(node->Maintain(), Status::Ok());
  const pid_t hung = HelperOf("node");
  ASSERT_GT(hung, 0);
  ASSERT_EQ(kill(hung, SIGSTOP), 0);
  EXPECT_TRUE(swarm::test::Eventually([&] { return node->EndHungHelper(); }));
  EXPECT_EQ(node->Maintain(), Status::Ok());
  EXPECT_THAT(HelperOf("node"), testing::AllOf(testing::Gt(0), testing::Ne(hung)));
  EXPECT_EQ(ReachedFrom(task.space, hosts_->At(1), hosts_->Ip(1)), hosts_->Ip(0));
  node->Remove();
  EXPECT_EQ(HelperOf("node"), 0);
  EXPECT_TRUE(hosts_->Clean(0)) << hosts_->Rules(0);
}

TEST_F(SwitchFaultsTest, ADeletedUplinkIsCreatedAgain) {
  const auto node = hosts_->Make(0, "node");
  ASSERT_EQ(hosts_->Open(0, *node), Status::Ok());
  const TestTask task;
  ASSERT_TRUE(
      node->Plug({.task_id = "t", .network_namespace = task.path(), .interfaces = {}}).ok());
  const std::string ports_table = "table ip " + node->name() + " {";
  ASSERT_EQ(node->RulesOnHost(ports_table + "\n}\n"), Status::Ok());
  const std::string host_end = node->host_end();
  hosts_->Shell(0, "ip link delete " + node->name());
  EXPECT_EQ(node->Maintain(), Status::Ok());
  EXPECT_EQ(node->host_end(), host_end) << "tasks have this address in /etc/hosts";
  EXPECT_EQ(ReachedFrom(task.space, hosts_->At(1), hosts_->Ip(1)), hosts_->Ip(0));
  EXPECT_THAT(hosts_->Rules(0), testing::Not(HasSubstr(ports_table)))
      << "the missing table makes PublishedPorts restore its routes";
  node->Remove();
  EXPECT_TRUE(hosts_->Clean(0)) << hosts_->Rules(0);
}

TEST_F(SwitchFaultsTest, TheNextRunCleansUpAfterOwnerAndHelperWereKilled) {
  const pid_t owner = StartOwner("node", 4097, 4, 0);
  const pid_t other = StartOwner("other", 4098, 4, 0);
  KillHelper("node");
  KillHelper("other");
  Kill(owner);
  Kill(other);
  const auto node = hosts_->Make(0, "node");
  ASSERT_EQ(hosts_->Open(0, *node), Status::Ok());
  EXPECT_TRUE(node->Plugged().empty());
  // The kernel may still be removing the earlier tunnel.
  EXPECT_EQ(node->SetNetwork(NetworkOf("node", "10.1.1.", 4097)), Status::Ok());
  const auto has_only_its_own_rules = [&] {
    EXPECT_EQ(node->Maintain(), Status::Ok());
    const std::string rules = hosts_->Rules(0);
    for (auto at = rules.find("table ip "); at != rules.npos;
         at = rules.find("table ip ", at + 1)) {
      if (!rules.substr(at + 9).starts_with(node->name())) return false;
    }
    return true;
  };
  EXPECT_TRUE(swarm::test::Eventually(has_only_its_own_rules, 5s)) << hosts_->Rules(0);
  node->Remove();
  EXPECT_TRUE(hosts_->Clean(0)) << hosts_->Rules(0);
}

TEST_F(SwitchFaultsTest, TheHelperExitsWhenItsFolderIsRemoved) {
  const auto node = hosts_->Make(0, "node");
  ASSERT_EQ(hosts_->Open(0, *node), Status::Ok());
  const pid_t helper = HelperOf("node");
  std::filesystem::remove_all(hosts_->Folder("node"));
  EXPECT_TRUE(swarm::test::Eventually([&] { return kill(helper, 0) != 0; }, 10s));
  EXPECT_THAT(hosts_->Rules(0), testing::Not(HasSubstr("swarm")));
  node->Remove();
}

TEST_F(SwitchFaultsTest, SaysWhichRightsAreMissing) {
  ASSERT_EQ(chmod(hosts_->Folder("").c_str(), 0777), 0);
  int pipe_ends[2];
  ASSERT_EQ(pipe2(pipe_ends, O_CLOEXEC), 0);
  const pid_t child = fork();
  if (child == 0) {
    const auto node = hosts_->Make(0, "powerless");
    if (setuid(65534) != 0) _exit(1);
    const std::string text = node->Open().ToString();
    _exit(write(pipe_ends[1], text.data(), text.size()) > 0 ? 0 : 1);
  }
  close(pipe_ends[1]);
  std::string text(1000, '\0');
  text.resize(
      static_cast<std::size_t>(std::max<ssize_t>(read(pipe_ends[0], text.data(), 1000), 0)));
  waitpid(child, nullptr, 0);
  close(pipe_ends[0]);
  EXPECT_EQ(text,
            "PermissionDenied: overlay networks need root, or the capabilities CAP_SYS_ADMIN and "
            "CAP_NET_ADMIN");
  EXPECT_FALSE(std::filesystem::exists(hosts_->Folder("powerless")));
}

}  // namespace
}  // namespace swarm::network_overlay
