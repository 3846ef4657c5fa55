#include <gtest/gtest.h>

#include "rankings.h"
#include "scheduler_world.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_scheduler;

namespace swarm::scheduler {
namespace {

class StrategiesTest : public SchedulerWorld {
 protected:
  void AddNodes(int count, std::int64_t memory) {
    for (int i = 0; i < count; ++i) {
      world_.AddNode("n" + std::to_string(i), [&](pb::Node& n) { Offer(n, 0, memory); });
    }
  }
  std::string Place(const std::string& service, std::int64_t memory) {
    world_.AddService(service, 1, [&](pb::Service& s) { Reserve(s, 0, memory); });
    AddTasks(service, 1, service);
    return world_.GetTask(service + "0")->node_id;
  }
};

// The expected behaviour is that of the classic Docker Swarm.
TEST_F(StrategiesTest, BinPackFillsANodeBeforeTheNext) {
  Start({.strategy = "binpack"});
  AddNodes(2, 4);
  const std::string first = Place("two", 2);
  const std::string second = Place("three", 3);
  EXPECT_NE(first, second);
  EXPECT_EQ(Place("one", 1), second);
  EXPECT_EQ(Place("last", 2), first);
}

TEST_F(StrategiesTest, BinPackLeavesMostOfManyNodesEmpty) {
  Start({.strategy = "binpack"});
  AddNodes(50, 10);
  world_.AddService("web", 45, [](pb::Service& s) { Reserve(s, 0, 1); });
  AddTasks("web", 45);
  EXPECT_EQ(Counts("web"), (std::vector<int>{10, 10, 10, 10, 5}));
  std::string last;
  for (const auto& [node, count] : PerNode("web")) last = count == 5 ? node : last;
  for (int i = 0; i < 5; ++i) EXPECT_EQ(Place("more" + std::to_string(i), 1), last);
  EXPECT_NE(Place("next", 1), last);
}

// Tasks that reserve nothing go to the nodes that have tasks already.
TEST_F(StrategiesTest, BinPackPrefersNodesWithManyTasks) {
  Start({.strategy = "binpack"});
  AddNodes(5, 10);
  world_.AddService("web", 7);
  AddTasks("web", 7);
  EXPECT_EQ(Counts("web"), std::vector<int>{7});
}

TEST_F(StrategiesTest, RandomUsesAllNodesAndBalancesNothing) {
  Start({.strategy = "random"});
  AddNodes(10, 10);
  for (int i = 0; i < 300; ++i) Place("s" + std::to_string(i), 0);
  world_.AddService("web", 300);
  AddTasks("web", 300);
  std::map<std::string, int> one_by_one;
  for (int i = 0; i < 300; ++i) {
    ++one_by_one[world_.GetTask("s" + std::to_string(i) + "0")->node_id];
  }
  // Either way, 30 tasks are expected per node. Chance exceeds this range once in many thousand
  // runs.
  for (const auto& counts : {one_by_one, PerNode("web")}) {
    EXPECT_EQ(counts.size(), 10U);
    int least = 300;
    int most = 0;
    for (const auto& [node, count] : counts) {
      least = std::min(least, count);
      most = std::max(most, count);
    }
    EXPECT_GT(least, 8);
    EXPECT_LT(most, 60);
    EXPECT_GT(most - least, 3) << "the counts are too even to be random";
  }
}

// Prefers the node with the highest name.
class LastName final : public PlacementRanking {
 public:
  explicit LastName(Duration& time, Duration takes = {}) : time_(time), takes_(takes) {}
  std::string_view name() const noexcept override { return "last-name"; }
  double CostOf(const NodeFacts& node) noexcept override {
    time_ += takes_;
    return -node.node().id().back();
  }
  bool SpreadsServices() const noexcept override { return false; }

 private:
  Duration& time_;
  const Duration takes_;
};

TEST_F(StrategiesTest, APluginMayProvideAStrategy) {
  Duration time{};
  LastName ranking(time);
  Start({.strategy = "last-name", .rankings = {&ranking}});
  AddNodes(5, 10);
  EXPECT_EQ(Place("small", 4), "n4");
  EXPECT_EQ(Place("large", 8), "n3");
  EXPECT_EQ(Place("next", 6), "n4");
}

TEST_F(StrategiesTest, ASlowStrategyIsReplaced) {
  Duration time{};
  LastName ranking(time, std::chrono::milliseconds(30));
  Start({.strategy = "last-name", .rankings = {&ranking}, .stopwatch = [&time] {
           return SteadyTime(time);
         }});
  AddNodes(5, 10);
  world_.AddService("web", 10);
  AddTasks("web", 5, "first");
  AddTasks("web", 5, "second");
  const Duration before = time;
  AddTasks("web", 5, "third");
  EXPECT_EQ(time, before) << "the slow ranking is no longer called";
  EXPECT_EQ(PerNode("web").size(), 5U);
}

TEST_F(StrategiesTest, AnUnknownStrategyIsRefused) {
  const PluginDescriptor& plugin = swarm_plugin_scheduler;
  world_.context().values =
      fakes::SettingReader::Read({plugin.settings, plugin.setting_count}, {{"strategy", "binpak"}});
  const std::string expected =
      "no loaded plugin provides the strategy \"binpak\"; there are: spread, binpack, random";
  EXPECT_EQ(plugin.units[0].create(world_.context()).status().message(), expected);
  // The error is also reported as soon as the manager starts.
  const auto check = plugin.units[1].create(world_.context()).value();
  Status started;
  check->Start([&started](Status status) { started = std::move(status); });
  EXPECT_EQ(started.message(), expected);
}

}  // namespace
}  // namespace swarm::scheduler
