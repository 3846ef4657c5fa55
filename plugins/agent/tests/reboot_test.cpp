// The shutdown of the machine, and its next boot.
#include <gmock/gmock.h>

#include "conditions/faults.h"
#include "conditions/reboot.h"
#include "conditions/task_status.h"
#include "rig.h"
#include "swarm/files.h"

namespace swarm::agent {
namespace {

class RebootTest : public testing::Test {
 protected:
  RebootTest() {
    rig.parameters.executors.front().second = &rig.local;
    Boot("first");
  }

  void Boot(const std::string& id) {
    rig.Stop();
    FileSystem& files = rig.machine.runtime().files();
    ASSERT_TRUE(files.CreateDirectory("/proc/sys/kernel/random", 0755).ok());
    ASSERT_TRUE(WriteFileAtomically(files, "/proc/sys/kernel/random/boot_id", id, 0644).ok());
    rig.Start();
  }
  void RunDatabase() {
    db.mutable_spec()->mutable_container()->mutable_stop_grace_period()->set_seconds(600);
    rig.Assign({db});
    rig.executor.automatic = false;
  }
  void ShutDown() {
    rig.unit->StopTasks([this](Duration longest) { limit = longest; },
                        [this] { tasks_stopped = true; });
    rig.sim.Settle();
  }
  void ExitWithZero(const std::string& id) {
    ASSERT_EQ(rig.executor.tasks[id].running, "shutdown");
    StepResult result;
    result.exit_code = 0;
    rig.executor.tasks[id].End(result);
    rig.sim.RunFor(100ms);
  }
  void ExpectEndedWithNode(const std::string& id) {
    EXPECT_EQ(rig.manager.Newest(id).state(), pb::SHUTDOWN);
    EXPECT_EQ(rig.manager.Newest(id).message(),
              conditions::TextOf(conditions::TaskReason::kReboot));
  }

  Rig rig;
  pb::Task db = MakeTask("db");
  Duration limit{};
  bool tasks_stopped = false;
};

TEST_F(RebootTest, TheManagersHearAtOnceAndATaskGetsItsGracePeriod) {
  RunDatabase();
  ShutDown();
  const pb::NodeDescription described = rig.manager.session_requests.back().description();
  EXPECT_TRUE(conditions::IsRebooting(described));
  EXPECT_TRUE(conditions::OutageOf(described, "other"));
  EXPECT_GT(limit, 600s);
  rig.Assign({db, MakeTask("late")});
  rig.sim.RunFor(590s);
  EXPECT_FALSE(tasks_stopped);
  EXPECT_THAT(rig.executor.tasks["late"].calls, testing::IsEmpty());
  rig.Assign({db, MakeTask("late")});
  ExitWithZero("db");
  EXPECT_TRUE(tasks_stopped);
  ExpectEndedWithNode("db");
}

TEST_F(RebootTest, AGracePeriodCountsForAtMostADay) {
  db.mutable_spec()->mutable_container()->mutable_stop_grace_period()->set_seconds(1'000'000);
  rig.Assign({db});
  ShutDown();
  EXPECT_GT(limit, 24h);
  EXPECT_LT(limit, 25h);
}

TEST_F(RebootTest, TheShutdownNeedsNoManager) {
  RunDatabase();
  rig.manager.mute = true;
  ShutDown();
  ExitWithZero("db");
  rig.sim.RunFor(3s);
  EXPECT_TRUE(tasks_stopped);
  rig.manager.mute = false;
  Boot("second");
  ExpectEndedWithNode("db");
  EXPECT_FALSE(conditions::IsRebooting(rig.manager.session_requests.back().description()));
}

TEST_F(RebootTest, AHungExecutorDelaysTheShutdownOnlyUntilTheLimit) {
  RunDatabase();
  ShutDown();
  rig.sim.RunFor(limit);
  EXPECT_TRUE(tasks_stopped);
}

TEST_F(RebootTest, TheShutdownSkipsTheGracePeriodIfTheEngineIsUnreachable) {
  RunDatabase();
  ShutDown();
  rig.executor.tasks["db"].End(StepResult::Retry({Code::kUnavailable, "no engine"}));
  rig.sim.RunFor(40s);
  EXPECT_TRUE(tasks_stopped);
}

TEST_F(RebootTest, OnlyAJobFromAnEarlierBootCountsAsComplete) {
  pb::Task job = MakeTask("job", pb::COMPLETE);
  job.mutable_job_iteration();
  rig.Assign({db, job});
  rig.executor.automatic = false;
  Boot("first");
  EXPECT_EQ(rig.executor.tasks["db"].running, "wait");
  Boot("second");
  ExitWithZero("db");
  ExitWithZero("job");
  ExpectEndedWithNode("db");
  EXPECT_EQ(rig.manager.Newest("job").state(), pb::COMPLETE);
}

TEST_F(RebootTest, AfterABootATaskStartsOnlyIfAManagerStillWantsIt) {
  ShutDown();
  rig.Assign({db});
  Boot("second");
  EXPECT_THAT(rig.executor.tasks["db"].calls, testing::IsEmpty());
  rig.Assign({db});
  EXPECT_EQ(rig.executor.tasks["db"].running, "wait");
  Boot("second");
  EXPECT_EQ(rig.executor.tasks["db"].running, "wait");
}

}  // namespace
}  // namespace swarm::agent
