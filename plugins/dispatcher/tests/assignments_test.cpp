// What assignments and reports do beyond the conformance suite.
#include "rig.h"

namespace swarm::dispatcher {
namespace {

class AssignmentsTest : public conformance::AssignmentsFixture {
 protected:
  AssignmentsTest() : AssignmentsFixture(CalmDispatcher({})) {}
};

TEST_F(AssignmentsTest, SecretsThatADriverMakesAreLeftOut) {
  rig.Edit<pb::Secret>("s1", [](auto& s) { s.mutable_spec()->mutable_driver()->set_name("d"); });
  PutTask("a", pb::ASSIGNED, SpecWith({"s1"}));
  stream = rig.Assignments("n1", session);
  EXPECT_EQ(Changes(*stream->messages.at(0)), (Names{"+task:a"}));
}

TEST_F(AssignmentsTest, ChangesGatherBetweenMessages) {
  Rig slow(Rig::Texts{{"assignment_interval", "100ms"}});
  slow.Start();
  std::string id = slow.Connect("n1");
  auto messages = slow.Assignments("n1", id);
  messages->Take();
  for (int i = 0; i < 10; ++i) {
    slow.PutTask(MakeTask("t" + std::to_string(i), "n1", pb::ASSIGNED));
  }
  slow.PutTask(MakeTask("brief", "n1", pb::ASSIGNED));
  slow.Write([](Transaction& tx) { return tx.Delete(Table::kTask, "brief"); });
  EXPECT_TRUE(messages->messages.empty());
  slow.sim.RunFor(100ms);
  ASSERT_EQ(messages->messages.size(), 1u);
  EXPECT_EQ(messages->messages[0]->changes_size(), 11);
  EXPECT_TRUE(Changes(*messages->messages[0]).contains("-task:brief"));
  slow.sim.RunFor(1s);
  slow.PutTask(MakeTask("late", "n1", pb::ASSIGNED));
  EXPECT_EQ(messages->messages.size(), 2u) << "an idle stream sends at once";
}

TEST_F(AssignmentsTest, ReportsGatherWhileAWriteIsUnderWay) {
  PutTask("t", pb::ASSIGNED);
  PutTask("u", pb::ASSIGNED);
  rig.store.consensus().Hold();
  EXPECT_TRUE(rig.Report("n1", session, "t", pb::ACCEPTED).ok());
  EXPECT_TRUE(rig.Report("n1", session, "t", pb::RUNNING).ok());
  EXPECT_TRUE(rig.Report("n1", session, "t", pb::PREPARING).ok()) << "late, and must not win";
  EXPECT_TRUE(rig.Report("n1", session, "u", pb::RUNNING).ok());
  EXPECT_EQ(rig.store.consensus().held(), 1u);
  Index before = rig.store.consensus().CommitIndex();
  rig.store.consensus().StopHolding();
  rig.sim.Settle();
  EXPECT_EQ(rig.store.Read()->GetTask("t")->status.state, pb::RUNNING);
  EXPECT_EQ(rig.store.Read()->GetTask("u")->status.state, pb::RUNNING);
  EXPECT_EQ(rig.store.consensus().CommitIndex().value(), before.value() + 2);
}

TEST_F(AssignmentsTest, ANodeThatCameBackWithProcessesGetsNoNewTaskForAContainer) {
  PutTask("on-its-way", pb::ASSIGNED, SpecWith({}));
  PutTask("runs", pb::RUNNING, SpecWith({}));
  rig.Edit<pb::Node>("n1", [](pb::Node& node) {
    node.mutable_description()->mutable_engine()->set_engine_version("process");
  });
  stream = rig.Assignments("n1", session);
  EXPECT_EQ(Told(), std::vector<Names>{Names{"+task:runs"}});

  rig.EditTask("on-its-way", [](Task& task) { task.desired_state = pb::REMOVE; });
  stream = rig.Assignments("n1", session);
  const Names both = {"+task:on-its-way", "+task:runs"};
  EXPECT_EQ(Told(), std::vector<Names>{both});
}

TEST_F(AssignmentsTest, LargeChangesComeInPortionsButTheFirstMessageIsWhole) {
  auto stream = rig.Assignments("n1", session);
  auto spec = std::make_shared<pb::TaskSpec>();
  spec->mutable_container()->add_env(std::string(100'000, 'x'));
  spec->mutable_container()->add_secrets()->set_secret_id("s1");
  constexpr std::size_t kTasks = 60;
  rig.store.consensus().Hold();
  for (std::size_t i = 0; i < kTasks; ++i) {
    Task task = MakeTask("t" + std::to_string(i), "n1", pb::ASSIGNED);
    task.spec = spec;
    rig.store.writer()->Update(
        [task = std::make_shared<Task>(task)](Transaction& tx) { return tx.CreateTask(task); },
        [](const Result<Index>& written) { EXPECT_TRUE(written.ok()); });
  }
  rig.sim.Settle();
  rig.store.consensus().StopHolding();
  rig.sim.Settle();
  std::size_t changes = 0;
  for (const auto& message : stream->messages) {
    EXPECT_LT(message->ByteSizeLong(), 1'200'000u);
    changes += message->changes().size();
  }
  EXPECT_EQ(changes, kTasks + 1);
  EXPECT_TRUE(stream->messages.at(1)->changes(0).assignment().has_secret());
  EXPECT_EQ(Changes(*rig.Assignments("n1", session)->messages.at(0)).size(), kTasks + 1);
}

}  // namespace
}  // namespace swarm::dispatcher
