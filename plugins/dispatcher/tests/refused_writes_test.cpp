// Reports that were acknowledged to agents are not lost when the store cannot write them.
#include "rig.h"

namespace swarm::dispatcher {
namespace {

const Status kFull(Code::kResourceExhausted, "the disk is full");

class RefusedWritesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    rig_.Start();
    session_ = rig_.Connect("n1");
    // Change the status, so that another registration has something to write.
    rig_.Edit<pb::Node>("n1", [](auto& node) { node.mutable_status()->set_message("an old one"); });
    rig_.PutTask(MakeTask("t1", "n1", pb::RUNNING));
    rig_.PutTask(MakeTask("t2", "n1", pb::RUNNING));
  }
  // The next write fails.
  void Refuse(const Status& why = kFull) { rig_.store.consensus().RefuseNext(why); }
  pb::TaskState State(const std::string& id) {
    return rig_.store.Read()->GetTask(id)->status.state;
  }
  pb::NodeStatus::State NodeState() { return rig_.NodeStatus("n1").state(); }

  Rig rig_;
  std::string session_;
};

TEST_F(RefusedWritesTest, ATasksFinalStateIsWrittenOnceTheDiskHasSpace) {
  Refuse();
  ASSERT_TRUE(rig_.Report("n1", session_, "t1", pb::FAILED).ok());
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(State("t1"), pb::RUNNING);
    Refuse();
    rig_.sim.RunFor(1s);
  }
  ASSERT_TRUE(rig_.Report("n1", session_, "t2", pb::COMPLETE).ok());
  rig_.sim.RunFor(3s);
  EXPECT_EQ(State("t1"), pb::FAILED);
  EXPECT_EQ(State("t2"), pb::COMPLETE);
}

TEST_F(RefusedWritesTest, ALostNodeIsMarkedDownOnceTheDiskHasSpace) {
  rig_.sim.RunFor(14s);
  Refuse();
  rig_.sim.RunFor(1500ms);
  EXPECT_EQ(NodeState(), pb::NodeStatus::READY);
  rig_.sim.RunFor(1s);
  EXPECT_EQ(NodeState(), pb::NodeStatus::DOWN);
}

TEST_F(RefusedWritesTest, ANodeThatCouldNotRegisterIsToldSoAndStaysDown) {
  rig_.sim.RunFor(14s);
  Refuse();
  rig_.sim.RunFor(1500ms);
  Refuse();
  auto session = rig_.Session("n1");
  rig_.sim.RunFor(1s);
  ASSERT_TRUE(session->end);
  EXPECT_EQ(*session->end, kFull);
  rig_.sim.RunFor(2s);
  EXPECT_EQ(NodeState(), pb::NodeStatus::DOWN);
}

TEST_F(RefusedWritesTest, LongTextsAreCut) {
  ASSERT_TRUE(rig_.Report("n1", session_, "t1", pb::FAILED, std::string(2 << 20, 'x')).ok());
  EXPECT_EQ(rig_.store.Read()->GetTask("t1")->status.message, std::string(4096, 'x'));
}

TEST_F(RefusedWritesTest, APermanentlyRefusedReportIsNotRetried) {
  Refuse({Code::kInternal, "never"});
  ASSERT_TRUE(rig_.Report("n1", session_, "t1", pb::FAILED).ok());
  rig_.sim.RunFor(5s);
  EXPECT_EQ(State("t1"), pb::RUNNING);
  ASSERT_TRUE(rig_.Report("n1", session_, "t1", pb::FAILED).ok());
  EXPECT_EQ(State("t1"), pb::FAILED);
}

TEST_F(RefusedWritesTest, AReportThatIsTooLargeHoldsUpNoOtherAndKeepsItsState) {
  pb::UpdateTaskStatusRequest large;
  large.set_session_id(session_);
  auto& update = *large.add_updates();
  update.set_task_id("t1");
  update.mutable_status()->set_state(pb::FAILED);
  update.mutable_status()->mutable_container()->set_container_id(std::string(2 << 20, 'x'));
  rig_.store.consensus().Hold();
  ASSERT_TRUE(rig_.Report("n1", session_, "t1", pb::RUNNING, "a write under way").ok());
  ASSERT_TRUE(rig_.Call<pb::UpdateTaskStatusResponse>("n1", "UpdateTaskStatus", large).ok());
  ASSERT_TRUE(rig_.Report("n1", session_, "t2", pb::FAILED).ok());
  rig_.store.consensus().StopHolding();
  rig_.sim.RunFor(100ms);
  EXPECT_EQ(State("t2"), pb::FAILED);
  EXPECT_EQ(State("t1"), pb::FAILED);
  EXPECT_EQ(rig_.store.Read()->GetTask("t1")->status.err, "the status is too large to be stored");
}

TEST_F(RefusedWritesTest, TasksOfALostNodeAreOrphanedOnceTheDiskHasSpace) {
  rig_.sim.RunFor(16s);
  rig_.sim.RunFor(24h - 10s);
  EXPECT_EQ(State("t1"), pb::RUNNING);
  Refuse();
  rig_.sim.RunFor(20s);
  EXPECT_EQ(State("t1"), pb::RUNNING);
  rig_.sim.RunFor(1min);
  EXPECT_EQ(State("t1"), pb::ORPHANED);
}

TEST_F(RefusedWritesTest, ANodeThatRegistersJustBeforeItsTimeoutIsReady) {
  rig_.sim.RunFor(14900ms);
  rig_.store.consensus().Hold();
  auto session = rig_.Session("n1");
  rig_.sim.RunFor(500ms);
  EXPECT_TRUE(session->messages.empty()) << "the registration is not stored yet";
  rig_.store.consensus().StopHolding();
  rig_.sim.Settle();
  ASSERT_FALSE(session->messages.empty());
  EXPECT_EQ(NodeState(), pb::NodeStatus::READY);
  rig_.sim.RunFor(10s);
  EXPECT_EQ(NodeState(), pb::NodeStatus::READY);
}

}  // namespace
}  // namespace swarm::dispatcher
