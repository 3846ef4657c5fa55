// The scheduler with the filters of placement-classic, as a manager loads both.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "fakes/world.h"
#include "swarm/placement.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_scheduler, swarm_plugin_placement_classic;

namespace swarm {
namespace {

class ClassicTest : public testing::Test {
 protected:
  ClassicTest() {
    const PluginDescriptor& plugin = swarm_plugin_placement_classic;
    for (std::size_t i = 0; i < plugin.unit_count; ++i) {
      if (plugin.units[i].role != std::string(PlacementFilter::kRole)) continue;
      filters_.push_back(plugin.units[i].create(world_.context()).value());
      world_.context().Provide(PlacementFilter::kRole,
                               *static_cast<PlacementFilter*>(filters_.back()->role()));
    }
    for (const char* id : {"n1", "n2", "n3"}) world_.AddNode(id);
    world_.Start(swarm_plugin_scheduler);
  }
  ~ClassicTest() override { world_.Stop(); }

  // Adds a service with these environment variables, and its tasks in the state PENDING.
  void Run(const std::string& service, int tasks, const std::vector<std::string>& environment) {
    world_.AddService(service, static_cast<std::uint64_t>(tasks), [&](pb::Service& s) {
      auto& container = *s.mutable_spec()->mutable_task()->mutable_container();
      for (const std::string& entry : environment) container.add_env(entry);
    });
    for (int i = 1; i <= tasks; ++i) {
      world_.AddTask(service + std::to_string(i), service, [i](Task& task) {
        task.slot = static_cast<std::uint64_t>(i);
        task.status.state = pb::PENDING;
      });
    }
  }
  std::string NodeOf(const std::string& task) { return world_.GetTask(task)->node_id; }

  fakes::World world_;
  std::vector<std::unique_ptr<Instance>> filters_;
};

TEST_F(ClassicTest, ContainerAffinityPlacesTasksBesideTheNamedService) {
  Run("web", 5, {"affinity:container==db"});
  EXPECT_EQ(world_.GetTask("web1")->status.err,
            "no suitable node (affinity not satisfied on 3 nodes)");
  Run("db", 1, {});
  for (const TaskPtr& task : world_.Tasks("web")) EXPECT_EQ(task->node_id, NodeOf("db1"));
}

TEST_F(ClassicTest, TasksOfAServiceMayAvoidEachOther) {
  Run("web", 4, {"affinity:container!=web"});
  std::set<std::string> nodes;
  std::string waiting;
  for (const TaskPtr& task : world_.Tasks("web")) {
    nodes.insert(task->node_id);
    if (task->node_id.empty()) waiting = task->id;
  }
  EXPECT_EQ(nodes, (std::set<std::string>{"", "n1", "n2", "n3"}));
  EXPECT_EQ(world_.GetTask(waiting)->status.err,
            "no suitable node (affinity not satisfied on 3 nodes)");
  world_.AddNode("n4");
  EXPECT_EQ(NodeOf(waiting), "n4");
}

// This is how the classic Docker Swarm behaves.
TEST_F(ClassicTest, ASoftAffinityThatCannotBeMetIsIgnored) {
  Run("web", 1, {"affinity:image==~redis", "constraint:node==~n2"});
  EXPECT_NE(NodeOf("web1"), "");
  Run("other", 3, {"constraint:node==~n2"});
  for (const TaskPtr& task : world_.Tasks("other")) EXPECT_EQ(task->node_id, "n2");
}

// A manager without the plugin may have accepted the invalid expression.
TEST_F(ClassicTest, AWrongExpressionKeepsOnlyItsOwnTasksWaiting) {
  Run("wrong", 1, {"affinity:container=db"});
  Run("right", 1, {});
  EXPECT_EQ(world_.GetTask("wrong1")->status.err,
            "no suitable node (placement-classic: One of operator ==, != is expected: "
            "container=db)");
  EXPECT_NE(NodeOf("right1"), "");
}

TEST_F(ClassicTest, SlotsLimitANode) {
  for (const char* id : {"n1", "n2", "n3"}) {
    world_.EditNode(id, [](pb::Node& node) {
      (*node.mutable_description()->mutable_engine()->mutable_labels())["containerslots"] = "2";
    });
  }
  Run("web", 7, {});
  std::map<std::string, int> counts;
  for (const TaskPtr& task : world_.Tasks("web")) ++counts[task->node_id];
  EXPECT_EQ(counts, (std::map<std::string, int>{{"", 1}, {"n1", 2}, {"n2", 2}, {"n3", 2}}));
}

}  // namespace
}  // namespace swarm
