// Tests nodes that die while holding addresses, become unreachable together, or shut down. A "kept"
// task is one that is not stopped, because its node was lost together with most other nodes.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "components.h"
#include "conditions/node_status.h"
#include "conditions/task_status.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

// The parameter says whether the leader changes after each step.
class NodeLossTest : public testing::TestWithParam<bool> {
 protected:
  NodeLossTest() {
    world_.AddCluster([](pb::Cluster& cluster) {
      cluster.mutable_spec()->mutable_orchestration()->set_task_history_retention_limit(5);
    });
    world_.AddNode("a");
    world_.AddNode("b");
    world_.RunAssignedTasks();
    StartComponents(world_);
  }
  void Pass(Duration time = 20s) {
    if (GetParam()) {
      world_.Stop();
      StartComponents(world_);
    }
    world_.sim().RunFor(time);
  }
  void SetStatus(const std::string& id, pb::NodeStatus::State state,
                 std::string_view message = "") {
    world_.EditNode(id, [&](pb::Node& node) {
      node.mutable_status()->set_state(state);
      node.mutable_status()->set_message(std::string(message));
    });
    Pass();
  }
  void MarkDownInMassLoss(const std::string& id) {
    SetStatus(id, pb::NodeStatus::DOWN, conditions::TextOf(conditions::NodeReason::kMassLoss));
  }
  void AddOnSubnet(const std::string& subnet) {
    world_.Write([&](Transaction& tx) {
      auto network = std::make_shared<pb::Network>();
      network->set_id("net");
      network->mutable_spec()->mutable_annotations()->set_name("net");
      network->mutable_spec()->mutable_ipam()->add_configs()->set_subnet(subnet);
      return tx.Create(std::move(network));
    });
    world_.AddService("web", 8, [](pb::Service& service) {
      service.mutable_spec()->mutable_task()->add_networks()->set_target("net");
    });
    Pass();
  }
  std::ptrdiff_t RunningOn(const std::string& node_id) {
    return std::ranges::count_if(world_.Tasks("web"), [&](const TaskPtr& task) {
      return task->node_id == node_id && task->status.state == pb::RUNNING;
    });
  }
  std::size_t CountAddresses() {
    std::set<std::string> all;
    for (const TaskPtr& task : world_.Tasks("web")) {
      if (!task->extras || task->extras->networks.empty()) continue;
      EXPECT_TRUE(all.insert(task->extras->networks[0].addresses(0)).second);
    }
    return all.size();
  }
  void EndTaskByNodeShutdown() {
    world_.EditTask(world_.Wanted("web").at(0)->id, [](Task& task) {
      task.status.state = pb::SHUTDOWN;
      task.status.message = conditions::TextOf(conditions::TaskReason::kReboot);
    });
    world_.sim().RunFor(1s);
  }

  fakes::World world_;
};

TEST_P(NodeLossTest, AFullNetworkTakesBackTheAddressesOfADeadNode) {
  AddOnSubnet("10.9.0.0/28");
  SetStatus("b", pb::NodeStatus::DOWN);
  EXPECT_EQ(RunningOn("a"), 8);
  EXPECT_EQ(RunningOn("b"), 4) << "the dead node has not reported the end of its tasks";
  SetStatus("b", pb::NodeStatus::READY);
  EXPECT_EQ(RunningOn("b"), 0);
  // When the lost tasks end, their addresses must not be freed a second time.
  world_.UpdateService("web", [](auto& spec) { spec.mutable_replicated()->set_replicas(20); });
  Pass();
  EXPECT_LE(CountAddresses(), 11U);
}

TEST_P(NodeLossTest, ADeadNodeKeepsAddressesThatNobodyNeeds) {
  AddOnSubnet("10.9.0.0/24");
  SetStatus("b", pb::NodeStatus::DOWN);
  EXPECT_EQ(CountAddresses(), 12U);
}

TEST_P(NodeLossTest, KeptTasksFailOverOnAFullNetwork) {
  AddOnSubnet("10.9.0.0/28");
  MarkDownInMassLoss("b");
  EXPECT_EQ(RunningOn("a"), 8);
  EXPECT_EQ(world_.Wanted("web").size(), 8U);
}

TEST_P(NodeLossTest, KeptTasksOnAFullNetworkWaitForANewNode) {
  AddOnSubnet("10.9.0.0/28");
  SetStatus("a", pb::NodeStatus::UNKNOWN);
  MarkDownInMassLoss("b");
  MarkDownInMassLoss("a");
  EXPECT_EQ(world_.Wanted("web").size(), 16U);
  world_.AddNode("c");
  Pass();
  EXPECT_EQ(RunningOn("c"), 8);
}

TEST_P(NodeLossTest, AKeptTaskFailsOverOnceItsServiceAllowsAnotherNode) {
  world_.AddService("web", 1, [](pb::Service& service) {
    service.mutable_spec()->mutable_task()->mutable_placement()->add_constraints("node.id==b");
  });
  Pass();
  MarkDownInMassLoss("b");
  EXPECT_EQ(world_.Wanted("web").size(), 2U);
  world_.UpdateService("web", [](auto& spec) { spec.mutable_task()->clear_placement(); });
  Pass();
  EXPECT_EQ(RunningOn("a"), 1);
  EXPECT_EQ(world_.Wanted("web").size(), 1U);
}

TEST_P(NodeLossTest, TheTaskOfAJobIsKeptUntilThereIsRoom) {
  MarkDownInMassLoss("a");
  MarkDownInMassLoss("b");
  world_.AddService("web", 1, [](pb::Service& service) {
    service.mutable_spec()->mutable_replicated_job()->set_max_concurrent(1);
    service.mutable_spec()->mutable_replicated_job()->set_total_completions(1);
  });
  Pass();
  const std::string id = world_.Tasks("web").at(0)->id;
  // Put the task on a lost node, because fakes::World would complete it at once on a ready node.
  world_.EditTask(id, [](Task& task) {
    task.node_id = "b";
    task.status.state = pb::RUNNING;
  });
  Pass();
  EXPECT_EQ(world_.GetTask(id)->desired_state, pb::COMPLETE);
  SetStatus("a", pb::NodeStatus::READY);
  EXPECT_EQ(world_.GetTask(id)->desired_state, pb::SHUTDOWN);
  EXPECT_EQ(world_.view()->FindTasks(By::TaskState(pb::COMPLETE))->size(), 1U);
}

TEST_P(NodeLossTest, AShutdownIsNoRestartAttempt) {
  world_.AddService("web", 1, [](pb::Service& service) {
    auto& restart = *service.mutable_spec()->mutable_task()->mutable_restart();
    restart.set_condition(pb::RestartPolicy::ON_FAILURE);
    restart.set_max_attempts(1);
  });
  Pass();
  EndTaskByNodeShutdown();
  Pass();
  world_.SetState(world_.Running("web").at(0)->id, pb::FAILED);
  Pass();
  EndTaskByNodeShutdown();
  EXPECT_EQ(world_.Running("web").size(), 1U);
}

TEST_P(NodeLossTest, AShutdownDoesNotPauseAnUpdate) {
  world_.AddService("web", 1);
  Pass();
  world_.UpdateService("web", [](auto& spec) { spec.mutable_task()->set_force_update(1); });
  Pass(1s);
  EndTaskByNodeShutdown();
  Pass();
  EXPECT_EQ(world_.Service("web")->update_status().state(), pb::UpdateStatus::COMPLETED);
}

INSTANTIATE_TEST_SUITE_P(LeaderChanges, NodeLossTest, testing::Bool());

}  // namespace
}  // namespace swarm::test
