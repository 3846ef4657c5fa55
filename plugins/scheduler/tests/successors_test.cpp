// Where the new task of a slot goes while the old task still runs.
#include "conditions/node_report.h"
#include "conditions/task_notes.h"
#include "model/options.h"
#include "scheduler_world.h"

namespace swarm::scheduler {
namespace {

class SuccessorsTest : public SchedulerWorld {
 protected:
  // Runs two replicas of one CPU each. The node of the first has `cpus`, and other tasks too.
  void RunPair(int cpus, const std::string& message = "started; nothing listens on port 9229") {
    world_.AddNode("n1", [cpus](pb::Node& node) { Offer(node, cpus, 0); });
    world_.AddNode("n2", [](pb::Node& node) { Offer(node, 4, 0); });
    world_.AddService("other", 3);
    world_.AddService("web", 2, [](pb::Service& service) {
      Reserve(service, 1, 0);
      service.mutable_spec()->mutable_update()->set_order(pb::UpdateConfig::START_FIRST);
      option::Labels* labels = service.mutable_spec()->mutable_annotations()->mutable_labels();
      option::kStopFirstWithData.Set(labels, "true");
      option::kAwaitPorts.Set(labels, "true");
    });
    AddTasks("other", 3, "other", [](Task& task) {
      task.node_id = "n1";
      task.status.state = pb::RUNNING;
    });
    AddTasks("web", 2, "old", [message](Task& task) {
      task.node_id = "n" + std::to_string(task.slot);
      task.status.state = pb::RUNNING;
      task.status.message = message;
      task.endpoint = TwoPorts();
    });
    Start();
  }
  TaskPtr Successor(pb::TaskState desired) {
    AddTasks("web", 1, "new", [desired](Task& task) {
      task.desired_state = desired;
      task.spec_version = 9;
      task.endpoint = TwoPorts();
    });
    EXPECT_TRUE(world_.Until([this] { return !world_.GetTask("new0")->node_id.empty(); }));
    return world_.GetTask("new0");
  }
  static std::shared_ptr<pb::Endpoint> TwoPorts() {
    auto endpoint = std::make_shared<pb::Endpoint>();
    for (const std::uint32_t number : {80U, 9229U}) {
      pb::PortConfig& port = *endpoint->add_ports();
      port.set_target_port(number);
      port.set_published_port(number);
    }
    return endpoint;
  }
};

TEST_F(SuccessorsTest, ATaskThatStartsFirstAvoidsTheOtherReplica) {
  RunPair(4);
  const TaskPtr next = Successor(pb::RUNNING);
  EXPECT_EQ(next->node_id, "n1");
  EXPECT_EQ(conditions::NoteOf(*next, conditions::SlotNote::kNeedsEndOf), "");
  EXPECT_EQ(conditions::NoteOf(*next, conditions::SlotNote::kAwaitsPorts), "80");
}

TEST_F(SuccessorsTest, NoPortIsAwaitedIfThePredecessorsNodeChecksNone) {
  RunPair(4, "started");
  EXPECT_EQ(conditions::NoteOf(*Successor(pb::RUNNING), conditions::SlotNote::kAwaitsPorts), "");
}

TEST_F(SuccessorsTest, AllPortsAreAwaitedIfThePredecessorsNodeFindsNoneClosed) {
  RunPair(4, "started");
  world_.EditNode("n1", [](pb::Node& node) {
    conditions::Set(conditions::NodeFact::kFeatures, "any", node.mutable_description());
  });
  EXPECT_EQ(conditions::NoteOf(*Successor(pb::RUNNING), conditions::SlotNote::kAwaitsPorts),
            "80, 9229");
}

TEST_F(SuccessorsTest, WithoutRoomForBothItTakesItsPredecessorsPlace) {
  RunPair(1);
  const TaskPtr next = Successor(pb::READY);
  EXPECT_EQ(next->node_id, "n1");
  EXPECT_EQ(conditions::NoteOf(*next, conditions::SlotNote::kNeedsEndOf), "old0");
}

}  // namespace
}  // namespace swarm::scheduler
