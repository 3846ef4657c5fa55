// Tests which moves are good, and that every sequence of good moves ends.
#include "spread.h"

#include <gtest/gtest.h>

#include <numeric>
#include <set>
#include <string>
#include <vector>

#include "fakes/world.h"

namespace swarm::rebalancer {
namespace {

LoadTable LoadTableOf(const Reader& reader) {
  LoadTable table;
  table.SetNodes(reader);
  (void)reader.FindTasks(By::All(), [&table](const TaskPtr& task) {
    table.Count(*task, 1);
    return true;
  });
  return table;
}

Loads Measure(const Reader& reader) { return LoadTableOf(reader).Now(reader, {}); }

class SpreadTest : public testing::Test {
 protected:
  void AddNode(const std::string& id, const std::string& zone = "") {
    world_.AddNode(id, [&zone](pb::Node& node) {
      (*node.mutable_spec()->mutable_annotations()->mutable_labels())["zone"] = zone;
      node.mutable_description()->mutable_resources()->set_nano_cpus(100);
    });
  }
  void AddTasks(const std::string& service, const std::string& node, int count) {
    for (; count > 0; --count) {
      world_.AddTask("task" + std::to_string(++tasks_), service, [&](Task& task) {
        task.slot = static_cast<std::uint64_t>(tasks_);
        task.node_id = node;
        task.status.state = pb::RUNNING;
      });
    }
  }
  static Rules Anything(std::uint64_t difference = 2) {
    return {difference, [](const Task&) { return true; }, [](const pb::Node&) { return true; }};
  }
  // Returns the next move as "SOURCE>TARGET", or "" if no move is good.
  std::string Next(const std::string& service, const Rules& rules = Anything()) {
    Loads loads = Measure(*world_.view());
    const auto found = FindMoves(*world_.Service(service), *world_.view(), loads, {}, rules);
    return found.empty() ? "" : found[0].task->node_id + ">" + found[0].to;
  }

  fakes::World world_;
  int tasks_ = 0;
};

TEST_F(SpreadTest, FromTheFullestToTheEmptiest) {
  for (const char* node : {"a", "b", "c"}) AddNode(node);
  world_.AddService("web", 6);
  AddTasks("web", "a", 4);
  AddTasks("web", "b", 2);
  EXPECT_EQ(Next("web"), "a>c");
}

TEST_F(SpreadTest, NotToANodeThatIsShortOfSpace) {
  for (const char* node : {"a", "b"}) AddNode(node);
  world_.AddService("web", 4);
  AddTasks("web", "a", 4);
  const auto with = [this](const std::string& condition) {
    world_.EditNode("b", [&](pb::Node& node) {
      auto& labels = *node.mutable_description()->mutable_engine()->mutable_labels();
      labels.clear();
      labels["swarm.condition." + condition] = "why";
    });
    return Next("web");
  };
  EXPECT_EQ(with("low-disk-space"), "");
  EXPECT_EQ(with("disk-full"), "");
  EXPECT_EQ(with("disk-slow"), "a>b");
}

TEST_F(SpreadTest, ADifferenceOfOneTaskCausesNoMove) {
  for (const char* node : {"a", "b"}) AddNode(node);
  world_.AddService("web", 3);
  AddTasks("web", "a", 2);
  AddTasks("web", "b", 1);
  EXPECT_EQ(Next("web"), "");
}

// Several services with one replica each, all on one node.
TEST_F(SpreadTest, TotalTaskCountsDecideIfTheServiceIsEvenlySpread) {
  for (const char* node : {"a", "b"}) AddNode(node);
  for (int i = 0; i < 4; ++i) {
    world_.AddService("s" + std::to_string(i), 1);
    AddTasks("s" + std::to_string(i), "a", 1);
  }
  EXPECT_EQ(Next("s0"), "a>b");
  EXPECT_EQ(Next("s0", Anything(5)), "");
}

TEST_F(SpreadTest, GroupsOfAPreferenceComeFirst) {
  AddNode("a", "north");
  for (const char* node : {"b", "c", "d"}) AddNode(node, "south");
  world_.AddService("web", 6, [](pb::Service& service) {
    service.mutable_spec()
        ->mutable_task()
        ->mutable_placement()
        ->add_preferences()
        ->mutable_spread()
        ->set_spread_descriptor("node.labels.zone");
  });
  AddTasks("web", "a", 3);
  AddTasks("web", "b", 3);
  // The northern zone keeps its half of the tasks, although its node has the most.
  EXPECT_EQ(Next("web"), "b>c");
}

TEST_F(SpreadTest, OnlyWhereTheTaskFits) {
  AddNode("a");
  AddNode("b", "south");
  world_.AddService("web", 4);
  AddTasks("web", "a", 4);
  ASSERT_EQ(Next("web"), "a>b");
  const auto with = [this](auto edit) {
    const auto before = world_.Service("web")->spec();
    world_.UpdateService("web", edit);
    const std::string next = Next("web");
    world_.UpdateService("web", [&before](pb::ServiceSpec& spec) { spec = before; });
    return next;
  };
  EXPECT_EQ(
      with([](pb::ServiceSpec& spec) {
        spec.mutable_task()->mutable_placement()->add_constraints("node.labels.zone != south");
      }),
      "");
  EXPECT_EQ(with([](pb::ServiceSpec& spec) {
              spec.mutable_task()->mutable_resources()->mutable_reservations()->set_nano_cpus(101);
            }),
            "");
  AddTasks("web", "b", 1);
  EXPECT_EQ(with([](pb::ServiceSpec& spec) {
              spec.mutable_task()->mutable_placement()->set_max_replicas(1);
            }),
            "");
  EXPECT_EQ(with([](pb::ServiceSpec& spec) {
              auto& port = *spec.mutable_endpoint()->add_ports();
              port.set_publish_mode(pb::PortConfig::HOST);
              port.set_published_port(80);
            }),
            "");
}

TEST_F(SpreadTest, OnlyToNodesWithTheExecutorAndTheNetworks) {
  const auto add_node = [this](const char* id, const char* executors, bool overlay) {
    world_.AddNode(id, [&](pb::Node& node) {
      auto& engine = *node.mutable_description()->mutable_engine();
      (*engine.mutable_labels())["swarm.executors"] = executors;
      auto& plugin = *engine.add_plugins();
      plugin.set_type("Network");
      plugin.set_name(overlay ? "overlay" : "bridge");
    });
  };
  add_node("a", "oci", true);
  add_node("b", "process", true);
  add_node("c", "oci", false);
  world_.AddService("web", 4, [](pb::Service& service) {
    (*service.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.executor"] = "oci";
    service.mutable_spec()->mutable_endpoint()->add_ports()->set_target_port(80);
  });
  AddTasks("web", "a", 4);
  EXPECT_EQ(Next("web"), "");
  add_node("d", "oci,process", true);
  EXPECT_EQ(Next("web"), "a>d");
}

// Returns the sums of the squared task counts: per service and zone, per service and node, and per
// node. A good move lowers this list in lexicographic order.
std::vector<std::uint64_t> Unevenness(const Reader& reader, const std::set<std::string>& services) {
  std::map<std::string, std::uint64_t> zones;
  std::map<std::string, std::uint64_t> own;
  std::map<std::string, std::uint64_t> all;
  for (const std::string& service : services) {
    const bool grouped =
        reader.Get<pb::Service>(service)->spec().task().placement().preferences_size() > 0;
    (void)reader.FindTasks(By::Service(service), [&](const TaskPtr& task) {
      const auto node = reader.Get<pb::Node>(task->node_id);
      if (grouped) ++zones[service + node->spec().annotations().labels().at("zone")];
      ++own[service + task->node_id];
      ++all[task->node_id];
      return true;
    });
  }
  const auto squares = [](const std::map<std::string, std::uint64_t>& counts) {
    return std::accumulate(
        counts.begin(), counts.end(), std::uint64_t{0},
        [](std::uint64_t sum, const auto& entry) { return sum + entry.second * entry.second; });
  };
  return {squares(zones), squares(own), squares(all)};
}

// Whatever the cluster looks like, good moves end, and no move brings back an earlier state,
// because each move lowers the unevenness.
TEST(SpreadPropertyTest, MovesEnd) {
  int moves = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    fakes::World world(seed);
    const auto draw = [&world](std::uint64_t limit) { return world.sim().random().Below(limit); };
    const std::uint64_t nodes = 2 + draw(6);
    for (std::uint64_t i = 0; i < nodes; ++i) {
      const std::string zone(1, static_cast<char>('a' + draw(3)));
      world.AddNode("n" + std::to_string(i), [&zone](pb::Node& node) {
        (*node.mutable_spec()->mutable_annotations()->mutable_labels())["zone"] = zone;
      });
    }
    std::set<std::string> services;
    int task_count = 0;
    for (std::uint64_t i = 0; i < 4; ++i) {
      const std::string id = "s" + std::to_string(i);
      services.insert(id);
      world.AddService(id, 1, [i](pb::Service& service) {
        if (i % 2 == 1) return;
        service.mutable_spec()
            ->mutable_task()
            ->mutable_placement()
            ->add_preferences()
            ->mutable_spread()
            ->set_spread_descriptor("node.labels.zone");
      });
      for (std::uint64_t left = 1 + draw(12); left > 0; --left) {
        world.AddTask("t" + std::to_string(++task_count), id, [&](Task& task) {
          task.slot = left;
          task.node_id = "n" + std::to_string(std::min(draw(nodes), draw(nodes)));
          task.status.state = pb::RUNNING;
        });
      }
    }
    const Rules rules{2, [](const Task&) { return true; }, [](const pb::Node&) { return true; }};
    auto before = Unevenness(*world.view(), services);
    for (bool found = true; found;) {
      found = false;
      for (const std::string& id : services) {
        Loads loads = Measure(*world.view());
        for (const Proposal& move :
             FindMoves(*world.Service(id), *world.view(), loads, {}, rules)) {
          found = true;
          ++moves;
          const LoadTable table = LoadTableOf(*world.view());
          EXPECT_TRUE(Confirm(move, *world.Service(id), *world.view(), table, {}, rules));
          world.EditTask(move.task->id, [&move](Task& task) { task.node_id = move.to; });
          const auto after = Unevenness(*world.view(), services);
          ASSERT_LT(after, before) << "seed " << seed;
          before = after;
        }
      }
    }
  }
  EXPECT_GT(moves, 100);
}

}  // namespace
}  // namespace swarm::rebalancer
