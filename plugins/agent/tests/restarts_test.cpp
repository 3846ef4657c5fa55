// A node without a manager restarts its tasks.
#include <gmock/gmock.h>

#include <filesystem>
#include <random>

#include "conditions/node_status.h"
#include "model/options.h"
#include "restart_rules.h"
#include "rig.h"
#include "support/process.h"

namespace swarm::agent {
namespace {

class LocalRestartTest : public testing::Test {
 protected:
  LocalRestartTest() {
    policy.set_condition(pb::RestartPolicy::ON_FAILURE);
    policy.mutable_delay()->set_seconds(20);
    rig.parameters.executors.front().second = &rig.local;
    rig.Start();
  }

  void LoseManager(const std::vector<pb::Task>& tasks) {
    rig.Assign(tasks);
    rig.manager.refuse = rig.manager.beat_error = Status(Code::kUnavailable, "gone");
    rig.sim.RunFor(15s);
  }
  void RegainManager() {
    rig.manager.refuse = rig.manager.beat_error = std::nullopt;
    rig.sim.RunFor(9s);
  }
  bool Runs() { return rig.executor.tasks["web"].running == "wait"; }
  bool RunsAfterCrash(Duration wait = 21s) {
    EXPECT_TRUE(Runs());
    if (Runs()) rig.executor.tasks["web"].End(StepResult::Failed({Code::kUnknown, "exit 3"}));
    rig.sim.RunFor(wait);
    return Runs();
  }

  Rig rig;
  pb::Task web = MakeTask("web");
  pb::RestartPolicy& policy = *web.mutable_spec()->mutable_restart();
};

TEST_F(LocalRestartTest, ItWaitsForTheDelayAndTellsTheManagerLater) {
  LoseManager({web});
  EXPECT_FALSE(RunsAfterCrash(19s));
  rig.sim.RunFor(2s);
  EXPECT_TRUE(RunsAfterCrash());
  RegainManager();
  EXPECT_EQ(rig.manager.Newest("web").message(),
            "restarted 2 times without a manager, after exit 3");
  for (const auto& [id, status] : rig.manager.reports) EXPECT_LE(status.state(), pb::RUNNING);
  EXPECT_EQ(rig.executor.live_controllers, 1);
  EXPECT_FALSE(RunsAfterCrash());
}

TEST_F(LocalRestartTest, AManagerThatReturnsDuringTheDelayDecides) {
  LoseManager({web});
  EXPECT_FALSE(RunsAfterCrash(1s));
  RegainManager();
  rig.sim.RunFor(30s);
  EXPECT_FALSE(Runs());
  EXPECT_EQ(rig.manager.Newest("web").state(), pb::FAILED);
}

TEST_F(LocalRestartTest, ATaskThatIsDoneIsNotRepeated) {
  policy.set_condition(pb::RestartPolicy::ANY);
  (*web.mutable_service_annotations()->mutable_labels())["swarm.may-complete"] = "true";
  LoseManager({web});
  ASSERT_TRUE(RunsAfterCrash());
  rig.executor.tasks["web"].End(StepResult::Ok());
  rig.sim.RunFor(30s);
  EXPECT_FALSE(Runs());
}

TEST_F(LocalRestartTest, AFullDiskDoesNotHideTheEndFromTheManager) {
  LoseManager({web});
  rig.machine.disk().SetCapacity(1);
  EXPECT_FALSE(RunsAfterCrash());
  RegainManager();
  EXPECT_EQ(rig.manager.Newest("web").state(), pb::FAILED);
}

TEST_F(LocalRestartTest, TheAttemptCountSurvivesAnAgentRestart) {
  policy.set_max_attempts(2);
  LoseManager({web});
  EXPECT_TRUE(RunsAfterCrash());
  rig.Stop();
  rig.Start();
  EXPECT_TRUE(RunsAfterCrash());
  EXPECT_FALSE(RunsAfterCrash());
}

TEST_F(LocalRestartTest, AttemptsCountWithinTheWindow) {
  policy.set_max_attempts(1);
  policy.mutable_window()->set_seconds(30);
  LoseManager({web});
  EXPECT_TRUE(RunsAfterCrash(60s));
  EXPECT_TRUE(RunsAfterCrash());
  EXPECT_FALSE(RunsAfterCrash());
}

TEST_F(LocalRestartTest, ObeysTheRestartCondition) {
  EXPECT_FALSE(RestartDelayOf(web, pb::COMPLETE, {}, {}));
  policy.set_condition(pb::RestartPolicy::NONE);
  EXPECT_FALSE(RestartDelayOf(web, pb::FAILED, {}, {}));
  EXPECT_TRUE(RestartDelayOf(MakeTask("any"), pb::COMPLETE, {}, {}));
  EXPECT_FALSE(RestartDelayOf(MakeTask("any"), pb::SHUTDOWN, {}, {}));
}

TEST(LocalRestartRuleTest, FollowsOnlyATaskThatHasRunHere) {
  const struct {
    pb::TaskState end;
    std::uint64_t restarts;
    bool may_complete;
    bool follows;
  } cases[] = {
      {pb::REJECTED, 0, false, false}, {pb::REJECTED, 1, false, true},
      {pb::ORPHANED, 1, false, false}, {pb::COMPLETE, 0, true, false},
      {pb::FAILED, 0, true, true},
  };
  for (const auto& one : cases) {
    pb::Task task;
    if (one.may_complete)
      option::kMayComplete.Set(task.mutable_service_annotations()->mutable_labels(), "true");
    EXPECT_EQ(RestartDelayOf(task, one.end, {one.restarts, {}}, {}).has_value(), one.follows)
        << pb::TaskState_Name(one.end) << " after " << one.restarts;
  }
}

TEST_F(LocalRestartTest, DoesNotRestartATaskBesideItsSuccessor) {
  LoseManager({web, MakeTask("next")});
  EXPECT_FALSE(RunsAfterCrash());
}

// A clone is a second machine with the same node ID, such as a copied virtual machine.
TEST_F(LocalRestartTest, ARefusedCloneRunsNothing) {
  LoseManager({web});
  rig.manager.refuse = Status(Code::kAlreadyExists, "a clone", Cause::kClonedNode);
  rig.sim.RunFor(60s);
  EXPECT_EQ(rig.executor.live_controllers, 0);
  EXPECT_EQ(rig.manager.session_requests.back().session_id(), conditions::RefusedCloneSession());
}

TEST_F(LocalRestartTest, ACloneRemembersItsRefusalUntilItGetsASession) {
  const auto first_request_after_restart = [this] {
    rig.Stop();
    const std::size_t before = rig.manager.session_requests.size();
    rig.Start();
    rig.sim.RunFor(20s);
    return rig.manager.session_requests.at(before).session_id();
  };
  LoseManager({web});
  rig.manager.refuse = Status(Code::kAlreadyExists, "a clone", Cause::kClonedNode);
  rig.sim.RunFor(20s);
  rig.manager.refuse.reset();
  EXPECT_EQ(first_request_after_restart(), conditions::RefusedCloneSession());
  EXPECT_EQ(first_request_after_restart(), "");
}

TEST_F(LocalRestartTest, DoesNotRestartAJob) {
  web.set_desired_state(pb::COMPLETE);
  LoseManager({web});
  EXPECT_FALSE(RunsAfterCrash());
}

TEST_F(LocalRestartTest, DoesNotRestartATaskWithoutItsSecrets) {
  web.mutable_spec()->mutable_container()->add_secrets()->set_secret_id("lost");
  LoseManager({web});
  EXPECT_FALSE(RunsAfterCrash());
}

TEST_F(LocalRestartTest, AReplacementWaitsForTheRestartedTask) {
  LoseManager({web});
  EXPECT_TRUE(RunsAfterCrash());
  RegainManager();
  rig.Assign({MakeTask("next", pb::READY), web});
  rig.executor.automatic = false;
  web.set_desired_state(pb::SHUTDOWN);
  rig.Assign({MakeTask("next"), web});
  EXPECT_EQ(rig.manager.Newest("next").err(), "waiting for the slot's earlier task web to end");
}

TEST_F(LocalRestartTest, DoesNotRestartATaskOnSharedStorage) {
  NodeVolume share;
  share.set_name("share");
  (*share.mutable_options())["type"] = "nfs";
  pb::Mount& mount = *web.mutable_spec()->mutable_container()->add_mounts();
  const auto is_local = [&](pb::Mount::Type type, const std::string& source) {
    mount.set_type(type);
    mount.set_source(source);
    return CheckStorageIsLocal(web, {std::vector{share}}, "a / ext4 rw\nb:/ /my\\040nas nfs4 rw\n")
        .ok();
  };
  EXPECT_TRUE(is_local(pb::Mount::VOLUME, "data"));
  EXPECT_TRUE(is_local(pb::Mount::BIND, "/my nas2"));
  EXPECT_FALSE(is_local(pb::Mount::VOLUME, "share"));
  EXPECT_FALSE(is_local(pb::Mount::CLUSTER, "data"));
  EXPECT_FALSE(is_local(pb::Mount::BIND, "/my nas/db"));
  LoseManager({web});
  EXPECT_FALSE(RunsAfterCrash());
}

bool IsLocalBind(const std::string& source, const std::string& table) {
  pb::Task task;
  pb::Mount& mount = *task.mutable_spec()->mutable_container()->add_mounts();
  mount.set_type(pb::Mount::BIND);
  mount.set_source(source);
  return CheckStorageIsLocal(task, {}, table).ok();
}

TEST(LocalStorageTest, AShareIsFoundBehindLinksAndBelowTheFolder) {
  const test::TemporaryFolder folder;
  const std::string root = std::filesystem::canonical(folder.path());
  const std::string table = "a / ext4 rw\nb:/ " + root + "/nas nfs4 rw\n";
  std::filesystem::create_directory(folder / "disk");
  std::filesystem::create_symlink(root + "/nas/", folder / "absolute");
  std::filesystem::create_symlink("../absolute", folder / "disk/relative");
  std::filesystem::create_symlink("./disk/", folder / "near");
  std::filesystem::create_symlink("loop", folder / "loop");
  EXPECT_TRUE(IsLocalBind(folder / "near/db", table));
  for (const char* name : {"absolute", "near/relative/db", "loop", ""})
    EXPECT_FALSE(IsLocalBind(folder / name, table)) << name;
}

TEST(LocalStorageTest, MangledLinesOfTheMountTableHideNoShare) {
  constexpr std::string_view kCharacters = " \n\\/04.";
  std::mt19937 random(7);
  for (int run = 0; run < 2000; ++run) {
    std::string table = "a / ext4 rw\nb /no\\040such xfs rw 0 0\n";
    for (auto changes = random() % 6; changes > 0; --changes) {
      const std::size_t at = random() % table.size();
      table[at] = kCharacters[random() % kCharacters.size()];
      table.erase(at, random() % 4);
    }
    EXPECT_FALSE(IsLocalBind("/no such/\\\t\n/db", table + "\nc /no\\040such/\\134\\011\\012 nfs"))
        << table;
  }
}

}  // namespace
}  // namespace swarm::agent
