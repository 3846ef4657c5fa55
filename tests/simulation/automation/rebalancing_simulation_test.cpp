// Tasks move to nodes that came back, while their services stay as available as during an update.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "whole_world.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_rebalancer;

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

class RebalancingWorld : public WholeWorld {
 public:
  explicit RebalancingWorld(std::uint64_t seed = 1)
      : WholeWorld(seed, swarm_plugin_rebalancer, {{"pause", "5s"}, {"steady", "30s"}}) {}

  void AddNodes(std::initializer_list<const char*> ids) {
    for (const char* id : ids) AddNode(id);
  }
  void AddWeb(std::uint64_t replicas, std::function<void(pb::ServiceSpec&)> edit = {}) {
    AddService("web", replicas, [&edit](pb::Service& service) {
      if (edit) edit(*service.mutable_spec());
    });
    ASSERT_TRUE(Until([&] { return Running("web").size() == replicas; }));
  }
  // Returns the number of running tasks on each node.
  std::map<std::string, int> Counts(const std::string& service = "web") {
    std::map<std::string, int> out;
    for (const TaskPtr& task : Running(service)) ++out[task->node_id];
    return out;
  }
  // Counts the service's tasks that can answer, including tasks that are about to stop.
  std::size_t Serving(const std::string& service = "web") {
    const auto tasks = Tasks(service);
    return static_cast<std::size_t>(
        std::count_if(tasks.begin(), tasks.end(),
                      [](const TaskPtr& task) { return task->status.state == pb::RUNNING; }));
  }
  bool OneTaskInEachSlot(const std::string& service = "web") {
    std::set<std::uint64_t> slots;
    for (const TaskPtr& task : Wanted(service)) {
      if (!slots.insert(task->slot).second) return false;
    }
    return true;
  }
  std::string Describe() {
    std::string out;
    for (const TaskPtr& task : Tasks("web")) {
      out += "\n" + std::to_string(task->slot) + " " + task->id + " on " + task->node_id +
             ", state " + pb::TaskState_Name(task->status.state) + ", wanted " +
             pb::TaskState_Name(task->desired_state) + " " + task->status.err;
    }
    return out;
  }
  // Runs until `condition` holds, and returns the lowest number of serving tasks during that time.
  std::size_t FewestServingUntil(const std::function<bool()>& condition, Duration limit = 10min) {
    std::size_t least = 1000;
    EXPECT_TRUE(Until(
        [&] {
          least = std::min(least, Serving());
          return condition();
        },
        limit));
    return least;
  }
};

using Counts = std::map<std::string, int>;

TEST(RebalancingTest, ANewNodeGetsItsShareOfTasks) {
  RebalancingWorld world;
  world.AddNodes({"a", "b"});
  world.Lead();
  world.AddWeb(6);
  world.sim().RunFor(1min);
  world.AddNode("c");
  const std::size_t least = world.FewestServingUntil(
      [&] { return world.Counts() == Counts{{"a", 2}, {"b", 2}, {"c", 2}}; });
  EXPECT_GE(least, 5u) << "tasks must move one at a time";
  world.sim().RunFor(1min);
  EXPECT_TRUE(world.OneTaskInEachSlot());
}

TEST(RebalancingTest, ANodeThatCameBackGetsItsShareOfTasks) {
  RebalancingWorld world;
  world.AddNodes({"a", "b"});
  world.Lead();
  world.AddWeb(4);
  world.EditNode("b", [](pb::Node& n) { n.mutable_status()->set_state(pb::NodeStatus::DOWN); });
  ASSERT_TRUE(world.Until([&] { return world.Counts() == Counts{{"a", 4}}; }));
  world.EditNode("b", [](pb::Node& n) { n.mutable_status()->set_state(pb::NodeStatus::READY); });
  EXPECT_FALSE(world.Until([&] { return world.Counts().contains("b"); }, 29s))
      << "a node must be up for 30 s first";
  EXPECT_TRUE(world.Until([&] { return world.Counts() == Counts{{"a", 2}, {"b", 2}}; }, 5min));
}

TEST(RebalancingTest, WithStartFirstAllReplicasServeDuringAMove) {
  RebalancingWorld world;
  world.AddNodes({"a"});
  world.Lead();
  world.AddWeb(4, [](pb::ServiceSpec& spec) {
    spec.mutable_update()->set_order(pb::UpdateConfig::START_FIRST);
    spec.mutable_update()->set_parallelism(1);
  });
  world.sim().RunFor(1min);
  world.AddNode("b");
  EXPECT_EQ(world.FewestServingUntil([&] { return world.Counts() == Counts{{"a", 2}, {"b", 2}}; }),
            4u);
}

TEST(RebalancingTest, TheLabelRebalanceFalsePreventsMoves) {
  RebalancingWorld world;
  world.AddNodes({"a"});
  world.Lead();
  world.AddWeb(4, [](pb::ServiceSpec& spec) {
    (*spec.mutable_annotations()->mutable_labels())["swarm.rebalance"] = "false";
  });
  world.sim().RunFor(1min);
  world.AddNode("b");
  world.sim().RunFor(10min);
  EXPECT_EQ(world.Counts(), (Counts{{"a", 4}}));
}

// Every task fails on the new node, as if the image could not run there.
TEST(RebalancingTest, ANodeThatFailsIsLeftAlone) {
  RebalancingWorld world;
  world.AddNodes({"a"});
  world.Lead();
  world.AddWeb(4, [](pb::ServiceSpec& spec) {
    spec.mutable_update()->set_order(pb::UpdateConfig::START_FIRST);
    spec.mutable_update()->set_parallelism(1);
  });
  world.sim().RunFor(1min);
  std::set<std::string> failed;
  world.fails = [&failed](const Task& task) {
    if (task.node_id == "b") failed.insert(task.id);
    return task.node_id == "b";
  };
  world.AddNode("b");
  EXPECT_EQ(world.FewestServingUntil([&] { return failed.size() >= 1; }), 4u);
  world.sim().RunFor(9min);
  EXPECT_LE(failed.size(), 3u);
  EXPECT_EQ(world.Counts(), (Counts{{"a", 4}}));
  EXPECT_TRUE(world.OneTaskInEachSlot());
}

TEST(RebalancingTest, AnUpdateDuringRebalancingCompletesAndEndsBalanced) {
  RebalancingWorld world;
  world.AddNodes({"a"});
  world.Lead();
  world.AddWeb(6);
  world.sim().RunFor(1min);
  world.AddNode("b");
  ASSERT_TRUE(world.Until([&] { return world.Counts().contains("b"); }, 5min));
  world.UpdateService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->set_image("new");
  });
  EXPECT_TRUE(world.Until(
      [&] { return world.Service("web")->update_status().state() == pb::UpdateStatus::COMPLETED; },
      10min));
  world.sim().RunFor(5min);
  EXPECT_EQ(world.Counts(), (Counts{{"a", 3}, {"b", 3}}));
  EXPECT_TRUE(world.OneTaskInEachSlot());
  for (const TaskPtr& task : world.Running("web")) {
    EXPECT_EQ(task->spec->container().image(), "new");
  }
}

// A new leader can take over at any moment of a move.
TEST(RebalancingTest, SurvivesAChangeOfLeader) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    RebalancingWorld world(seed);
    world.AddNodes({"a"});
    world.Lead();
    const bool start_first = seed % 2 == 0;
    world.AddWeb(4, [start_first](pb::ServiceSpec& spec) {
      spec.mutable_update()->set_parallelism(1);
      if (start_first) spec.mutable_update()->set_order(pb::UpdateConfig::START_FIRST);
    });
    world.sim().RunFor(1min);
    world.AddNode("b");
    // Change the leader a few steps after the new task was created.
    ASSERT_TRUE(world.Until([&] { return world.Wanted("web").size() == 5; }, 5min));
    for (std::uint64_t step = 0; step < seed * 3; ++step) world.sim().Step();
    world.ChangeLeader();
    world.sim().RunFor(5min);
    EXPECT_EQ(world.Counts(), (Counts{{"a", 2}, {"b", 2}})) << "seed " << seed << world.Describe();
    EXPECT_TRUE(world.OneTaskInEachSlot()) << "seed " << seed;
  }
}

// When a service changes, the orchestrator checks all its slots, including a slot with two tasks.
TEST(RebalancingTest, AChangeOfTheServiceLosesNoSlot) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    RebalancingWorld world(seed);
    world.AddNodes({"a"});
    world.Lead();
    world.AddWeb(4, [seed](pb::ServiceSpec& spec) {
      spec.mutable_update()->set_parallelism(1);
      if (seed % 3 != 0) spec.mutable_update()->set_order(pb::UpdateConfig::START_FIRST);
    });
    world.sim().RunFor(1min);
    world.AddNode("b");
    ASSERT_TRUE(world.Until([&] { return world.Wanted("web").size() == 5; }, 5min));
    for (std::uint64_t step = 0; step < seed; ++step) world.sim().Step();
    world.UpdateService("web", [](pb::ServiceSpec& spec) {
      (*spec.mutable_annotations()->mutable_labels())["color"] = "red";
    });
    world.sim().RunFor(5min);
    EXPECT_EQ(world.Counts(), (Counts{{"a", 2}, {"b", 2}})) << "seed " << seed << world.Describe();
    EXPECT_TRUE(world.OneTaskInEachSlot()) << "seed " << seed;
  }
}

// Random clusters must settle, after which no further task is created.
TEST(RebalancingTest, RandomClustersSettle) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    RebalancingWorld world(seed);
    const auto draw = [&world](std::uint64_t limit) { return world.sim().random().Below(limit); };
    world.AddNodes({"a", "b"});
    world.Lead();
    std::vector<std::string> services;
    for (int i = 0; i < 5; ++i) {
      services.push_back("s" + std::to_string(i));
      world.AddService(services.back(), 1 + draw(6), [&draw](pb::Service& service) {
        auto& update = *service.mutable_spec()->mutable_update();
        update.set_parallelism(draw(3));
        if (draw(2) == 0) update.set_order(pb::UpdateConfig::START_FIRST);
      });
    }
    world.sim().RunFor(1min);
    world.AddNodes({"c", "d", "e"});
    const auto tasks = [&] {
      std::set<std::string> out;
      for (const std::string& service : services) {
        for (const TaskPtr& task : world.Wanted(service)) out.insert(task->id);
      }
      return out;
    };
    const auto at_first = tasks();
    world.sim().RunFor(15min);
    const auto at_rest = tasks();
    EXPECT_NE(at_rest, at_first) << "seed " << seed;
    world.sim().RunFor(1h);
    EXPECT_EQ(tasks(), at_rest) << "seed " << seed;
    for (const std::string& service : services) {
      EXPECT_TRUE(world.OneTaskInEachSlot(service));
      int most = 0;
      for (const auto& [node, count] : world.Counts(service)) most = std::max(most, count);
      EXPECT_LE(most, 2) << "at most six tasks must be spread over five nodes";
    }
  }
}

TEST(RebalancingTest, FailingServicesMoveNoHealthyTask) {
  RebalancingWorld world;
  world.AddNodes({"a", "b"});
  world.Lead();
  std::set<std::string> healthy;
  for (const char* id : {"w", "x", "y", "z"}) {
    world.AddService(id, 1);
    ASSERT_TRUE(world.Until([&] { return world.Running(id).size() == 1; }));
    healthy.insert(world.Running(id)[0]->id);
  }
  // The scheduler avoids a node on which a service keeps failing. These services fail on both
  // nodes, so their tasks go back and forth, and the number of tasks on each node keeps changing.
  constexpr int kFailing = 7;
  for (int i = 0; i < kFailing; ++i) world.AddService("bad" + std::to_string(i), 1);
  for (int round = 0; round < 600; ++round) {
    const auto tasks = world.Running("bad" + std::to_string(world.sim().random().Below(kFailing)));
    if (!tasks.empty()) world.SetState(tasks[0]->id, pb::FAILED);
    world.sim().RunFor(2s);
  }
  for (const std::string& id : healthy) {
    ASSERT_NE(world.GetTask(id), nullptr);
    EXPECT_EQ(world.GetTask(id)->desired_state, pb::RUNNING);
  }
}

TEST(RebalancingTest, FailedTasksCauseNoMovesAndAreRebalancedOnlyLater) {
  RebalancingWorld world;
  world.AddNodes({"a", "b"});
  world.Lead();
  world.AddWeb(4);
  for (const TaskPtr& task : world.Running("web")) {
    if (task->node_id == "b") world.SetState(task->id, pb::FAILED);
  }
  world.sim().RunFor(20min);
  EXPECT_EQ(world.Tasks("web").size(), 6u) << world.Describe();
  for (const TaskPtr& task : world.Running("web")) world.SetState(task->id, pb::FAILED);
  world.sim().RunFor(10s);
  world.AddNodes({"c", "d"});
  EXPECT_FALSE(world.Until([&] { return world.Counts().size() > 2; }, 9min));
  EXPECT_TRUE(world.Until([&] { return world.Counts().size() == 4; }, 5min));
}

}  // namespace
}  // namespace swarm::test
