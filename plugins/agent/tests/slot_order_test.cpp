// Tests that a task starts only after its slot's earlier task has ended on the node. Unless a test
// says otherwise, the tasks belong to the slot web.1.
#include <gmock/gmock.h>

#include "rig.h"

namespace swarm::agent {
namespace {

class SlotOrderTest : public testing::Test {
 protected:
  // The new task comes first in every message, and in the agent's file of tasks.
  SlotOrderTest() {
    rig.Start();
    rig.Assign({MakeTask("new", pb::READY), MakeTask("old")});
    rig.executor.automatic = false;
  }
  void ExpectNewStartsAfterOld() {
    EXPECT_EQ(rig.executor.tasks["new"].running, "");
    EXPECT_EQ(rig.manager.Newest("new").err(), "waiting for the slot's earlier task old to end");
    rig.executor.tasks["old"].End(StepResult::Ok());
    rig.sim.Settle();
    EXPECT_EQ(rig.executor.tasks["new"].running, "start");
    EXPECT_EQ(rig.manager.Newest("new").err(), "");
  }

  Rig rig;
};

TEST_F(SlotOrderTest, ATaskWaitsForOneThatStops) {
  rig.Assign({MakeTask("new"), MakeTask("old", pb::SHUTDOWN)});
  ExpectNewStartsAfterOld();
}

TEST_F(SlotOrderTest, ATaskWaitsForOneThatIsRemoved) {
  rig.Assign({MakeTask("new")});
  ExpectNewStartsAfterOld();
}

TEST_F(SlotOrderTest, ATaskWaitsAfterARestart) {
  rig.Assign({MakeTask("new"), MakeTask("old", pb::SHUTDOWN)});
  rig.Stop();
  rig.Start();
  ExpectNewStartsAfterOld();
}

TEST_F(SlotOrderTest, StartFirstRunsBoth) {
  rig.Change(MakeTask("new"));
  EXPECT_EQ(rig.executor.tasks["new"].running, "start");
}

TEST_F(SlotOrderTest, ANewServiceOfTheSameNameWaitsSlotBySlot) {
  rig.executor.automatic = true;
  for (const int slot : {1, 2}) {
    pb::Task task = MakeTask("again" + std::to_string(slot));
    task.set_service_id("another");
    task.set_slot(slot);
    rig.Change(task);
  }
  EXPECT_EQ(rig.manager.Newest("again1").state(), pb::STARTING);
  EXPECT_EQ(rig.manager.Newest("again2").state(), pb::RUNNING);
  rig.Change(MakeTask("old", pb::REMOVE));
  EXPECT_EQ(rig.manager.Newest("again1").state(), pb::RUNNING);
}

}  // namespace
}  // namespace swarm::agent
