// The placement of tasks that share namespaces.
#include "slots/sidecars.h"

#include <gmock/gmock.h>

#include "model/service.h"
#include "scheduler_world.h"

namespace swarm::scheduler {
namespace {

class SidecarsTest : public SchedulerWorld {
 protected:
  SidecarsTest() {
    Start();
    for (const char* id : {"n1", "n2", "n3"}) {
      world_.AddNode(id, [](pb::Node& node) {
        auto& labels = *node.mutable_description()->mutable_engine()->mutable_labels();
        node.mutable_description()->mutable_engine()->set_engine_version("oci");
        labels["swarm.agent-version"] = "0.6.0";
        labels["swarm.executors"] = "oci";
        labels["swarm.features"] = model::KnownFeatures();
      });
    }
    Add("s_vpn", "s", option::kShares, "network");
    Add("s_app", "s", option::kJoinNetwork, "service:vpn");
  }
  void Add(const std::string& name, const std::string& stack, const option::Declaration& label,
           const std::string& value, const std::string& constraint = "") {
    world_.AddService(name, 3, [&](pb::Service& service) {
      auto* labels = service.mutable_spec()->mutable_annotations()->mutable_labels();
      model::SetStack(stack, labels);
      label.Set(labels, value);
      if (!constraint.empty())
        service.mutable_spec()->mutable_task()->mutable_placement()->add_constraints(constraint);
    });
  }
  std::string NodeOf(const std::string& task) { return world_.GetTask(task)->node_id; }
  void Retire(const std::string& task) {
    world_.EditTask(task, [](Task& one) {
      one.desired_state = pb::SHUTDOWN;
      one.status.state = pb::FAILED;
    });
  }
};

TEST_F(SidecarsTest, JoinersWaitForTheirOwnersAndFollowThemSlotBySlot) {
  AddTasks("s_app", 3, "app");
  EXPECT_THAT(Error("app0"), testing::HasSubstr("service s_vpn, which has no task"));
  AddTasks("s_vpn", 3, "vpn");
  world_.Until([this] { return Counts("s_app").size() == 3; });
  EXPECT_EQ(Counts("s_vpn"), (std::vector<int>{1, 1, 1}));
  for (const std::string slot : {"0", "1", "2"})
    EXPECT_EQ(NodeOf("app" + slot), NodeOf("vpn" + slot));
}

TEST_F(SidecarsTest, AnOwnerReturnsToItsJoinerUnlessThatNodeIsDrained) {
  AddTasks("s_vpn", 1, "vpn");
  AddTasks("s_app", 1, "app");
  ASSERT_NE(NodeOf("app0"), "") << Error("app0");
  Retire("vpn0");
  AddTasks("s_vpn", 1, "second");
  EXPECT_EQ(NodeOf("second0"), NodeOf("app0"));
  EXPECT_FALSE(slots::MustFollowOwner(*world_.GetTask("app0"), *world_.view()));
  world_.EditNode(NodeOf("app0"), [](pb::Node& node) {
    node.mutable_spec()->set_availability(pb::NodeSpec::DRAIN);
  });
  Retire("second0");
  AddTasks("s_vpn", 1, "third");
  EXPECT_TRUE(slots::MustFollowOwner(*world_.GetTask("app0"), *world_.view()));
}

TEST_F(SidecarsTest, AnOwnerMeetsTheConstraintsOfItsJoiners) {
  Add("s_picky", "s", option::kJoinNetwork, "service:vpn", "node.id==n2");
  AddTasks("s_picky", 3, "picky");
  AddTasks("s_vpn", 3, "vpn");
  EXPECT_EQ(PerNode("s_vpn"), (std::map<std::string, int>{{"n2", 3}}));
}

TEST_F(SidecarsTest, AServiceOfAnotherStackIsNoOwner) {
  Add("s_t_vpn", "s_t", option::kShares, "network");
  Add("s_guest", "s", option::kJoinNetwork, "service:t_vpn");
  AddTasks("s_t_vpn", 1, "vpn");
  AddTasks("s_guest", 1, "guest");
  EXPECT_EQ(NodeOf("guest0"), "");
}

}  // namespace
}  // namespace swarm::scheduler
