#include "node_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>

#include "node_table.h"
#include "rankings.h"
#include "swarm/simulation.h"

namespace swarm::scheduler {
namespace {

class NodeOrderTest : public testing::Test {
 protected:
  Simulation simulation_{7};
  std::unique_ptr<Random> random_ = simulation_.AddMachine("m").runtime().NewRandom();
};

TEST_F(NodeOrderTest, MatchesASortedList) {
  std::vector<std::unique_ptr<NodeState>> states;
  std::vector<std::unique_ptr<NodeOrder::Item>> items;
  std::vector<NodeOrder::Item*> sorted;
  NodeOrder order;
  EXPECT_EQ(order.First(), nullptr);
  for (NodeIndex i = 0; i < 200; ++i) {
    states.push_back(std::make_unique<NodeState>(i, std::make_shared<const pb::Node>()));
    items.push_back(std::make_unique<NodeOrder::Item>(*states.back()));
  }
  for (int round = 0; round < 2'000; ++round) {
    NodeOrder::Item& item = *items[random_->Below(items.size())];
    if (const auto known = std::find(sorted.begin(), sorted.end(), &item); known != sorted.end()) {
      order.Erase(item);
      sorted.erase(known);
    } else {
      item.place = {static_cast<double>(random_->Below(5)), static_cast<double>(random_->Below(5)),
                    item.node->index()};
      item.room = {static_cast<std::int64_t>(random_->Below(10)),
                   static_cast<std::int64_t>(random_->Below(10))};
      order.Insert(item);
      sorted.insert(std::upper_bound(sorted.begin(), sorted.end(), &item,
                                     [](auto* a, auto* b) { return a->place < b->place; }),
                    &item);
    }
    ASSERT_EQ(order.First(), sorted.empty() ? nullptr : sorted.front());
    const Room wanted{static_cast<std::int64_t>(random_->Below(10)),
                      static_cast<std::int64_t>(random_->Below(10))};
    std::vector<NodeState*> expected;
    for (const auto* each : sorted) {
      if (each->room.Holds(wanted) && expected.size() < 5) expected.push_back(each->node);
    }
    std::vector<NodeState*> found;
    order.VisitWithRoom(wanted, [&found](NodeState& node) {
      found.push_back(&node);
      return found.size() < 5;
    });
    ASSERT_EQ(found, expected) << "round " << round;
  }
}

class NodeSearchTest : public NodeOrderTest {
 protected:
  void AddNodes(int count) {
    for (int i = 0; i < count; ++i) {
      auto node = std::make_shared<pb::Node>();
      node->set_id("n" + std::to_string(i));
      node->mutable_status()->set_state(pb::NodeStatus::READY);
      node->mutable_description()->mutable_resources()->set_nano_cpus(100);
      nodes_.Set(node);
    }
  }
  void AddTask(const std::string& node, ServiceNumber service, std::int64_t cpus = 0) {
    pb::TaskSpec spec;
    spec.mutable_resources()->mutable_reservations()->set_nano_cpus(cpus);
    auto task = std::make_shared<Task>();
    task->node_id = node;
    task->spec = std::make_shared<const pb::TaskSpec>(spec);
    task->desired_state = pb::RUNNING;
    nodes_.Count(task, service, 1);
  }
  NodeState* FindBest(const ServiceNumber* apart_from, Room room = {}) {
    examined_nodes_ = 0;
    NodeTable::Search search{apart_from, room, [&](const NodeState& node) {
                               ++examined_nodes_;
                               return node.free_nano_cpus() >= room.nano_cpus;
                             }};
    return nodes_.FindBest(search);
  }

  Spread spread_;
  NodeTable nodes_{*random_, {&spread_}};
  int examined_nodes_ = 0;
};

// The result must hold however many tasks the service has, and wherever they are.
TEST_F(NodeSearchTest, FindsTheSameRankAsAFullScan) {
  constexpr ServiceNumber kService = 3;
  AddNodes(300);
  for (int round = 0; round < 1'500; ++round) {
    const NodeState* best = FindBest(&kService);
    ASSERT_NE(best, nullptr);
    const auto rank = [](const NodeState& node) {
      return std::pair(node.ActiveOf(kService), node.task_count());
    };
    for (const NodeState* node : nodes_.All()) ASSERT_GE(rank(*node), rank(*best)) << round;
    // Sometimes place the task elsewhere, as happens after nodes were down.
    const std::string other = "n" + std::to_string(random_->Below(300));
    AddTask(round % 3 == 0 ? other : best->node().id(), kService);
    AddTask(other, 4);
  }
}

TEST_F(NodeSearchTest, LooksAtFewOfVeryManyNodes) {
  constexpr ServiceNumber kService = 3;
  AddNodes(5'000);
  for (int i = 0; i < 5'000; ++i) AddTask("n" + std::to_string(i), kService);
  ASSERT_NE(FindBest(&kService), nullptr);
  AddTask(FindBest(&kService)->node().id(), kService);
  ASSERT_NE(FindBest(&kService), nullptr);
  EXPECT_LT(examined_nodes_, 100);
}

TEST_F(NodeSearchTest, FullNodesArePassedOver) {
  AddNodes(5'000);
  for (int i = 0; i < 4'999; ++i) AddTask("n" + std::to_string(i), 1, 95);
  const NodeState* best = FindBest(nullptr, {10, 0});
  ASSERT_NE(best, nullptr);
  EXPECT_EQ(best->node().id(), "n4999");
  EXPECT_EQ(examined_nodes_, 1);
}

}  // namespace
}  // namespace swarm::scheduler
