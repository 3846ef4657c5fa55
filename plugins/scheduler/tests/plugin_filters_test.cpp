#include "plugin_filters.h"

#include <gtest/gtest.h>

#include <map>

#include "scheduler_world.h"

namespace swarm::scheduler {
namespace {

using namespace std::chrono_literals;

// Decides as the test says, for services with the label "judged".
class ScriptedFilter final : public PlacementFilter {
 public:
  std::string_view name() const noexcept override { return "scripted"; }
  Result<std::unique_ptr<NodeJudge>> JudgeFor(const Task& task) noexcept override {
    time += judge_for_time;
    if (!task.service_annotations->labels().contains("judged")) return std::unique_ptr<NodeJudge>();
    if (!error.ok()) return error;
    return std::unique_ptr<NodeJudge>(std::make_unique<Judging>(*this));
  }

  std::function<Fit(const NodeFacts&)> judge = [](const NodeFacts&) { return Fit::kYes; };
  Status error;
  Duration judge_for_time{};  // the time that JudgeFor takes
  Duration judge_time{};      // the time that Judge takes
  Duration time{};
  int answers = 0;

 private:
  class Judging final : public NodeJudge {
   public:
    explicit Judging(ScriptedFilter& filter) : filter_(filter) {}
    std::string_view reason() const noexcept override { return "not liked"; }
    Fit Judge(const NodeFacts& node) noexcept override {
      ++filter_.answers;
      filter_.time += filter_.judge_time;
      return filter_.judge(node);
    }

   private:
    ScriptedFilter& filter_;
  };
};

class PluginFiltersTest : public SchedulerWorld {
 protected:
  PluginFiltersTest() {
    for (const char* id : {"n1", "n2", "n3"}) world_.AddNode(id);
    Start({.filters = {&filter_}, .stopwatch = [this] { return SteadyTime(filter_.time); }});
    world_.AddService("judged", 1, [](pb::Service& service) {
      (*service.mutable_spec()->mutable_annotations()->mutable_labels())["judged"] = "";
    });
    world_.AddService("other", 1);
  }
  std::string NodeOf(const std::string& task) { return world_.GetTask(task)->node_id; }

  ScriptedFilter filter_;
};

TEST_F(PluginFiltersTest, RefusalsAreExplainedLikeAllOthers) {
  filter_.judge = [](const NodeFacts&) { return Fit::kNo; };
  world_.EditNode(
      "n3", [](pb::Node& node) { node.mutable_spec()->set_availability(pb::NodeSpec::PAUSE); });
  AddTasks("judged", 1);
  EXPECT_EQ(Error("task0"),
            "no suitable node (not liked on 2 nodes; 1 node not available for new tasks)");
  AddTasks("other", 1, "other");
  EXPECT_NE(NodeOf("other0"), "");
}

TEST_F(PluginFiltersTest, TasksGoOnlyToAcceptedNodes) {
  filter_.judge = [](const NodeFacts& node) {
    return node.node().id() == "n2" ? Fit::kYes : Fit::kNo;
  };
  AddTasks("judged", 4);
  EXPECT_EQ(PerNode("judged"), (std::map<std::string, int>{{"n2", 4}}));
}

TEST_F(PluginFiltersTest, NodesJudgedIfNeededAreUsedLast) {
  filter_.judge = [](const NodeFacts& node) {
    return node.node().id() == "n2" && node.task_count() < 2 ? Fit::kYes : Fit::kIfNeeded;
  };
  AddTasks("judged", 2);
  EXPECT_EQ(PerNode("judged"), (std::map<std::string, int>{{"n2", 2}}));
  AddTasks("judged", 2, "more");
  EXPECT_EQ(PerNode("judged").size(), 3U);
}

TEST_F(PluginFiltersTest, NodeFactsListTasksAndFreeResources) {
  world_.EditNode("n1", [](pb::Node& node) { Offer(node, 4, 1'000); });
  world_.AddService("web", 1, [](pb::Service& service) { Reserve(service, 1, 100); });
  AddTasks("web", 2, "web", [](Task& task) { task.node_id = "n1"; });
  std::vector<std::string> tasks;
  filter_.judge = [&](const NodeFacts& node) {
    if (node.node().id() != "n1") return Fit::kNo;
    EXPECT_EQ(node.free_nano_cpus(), 2'000'000'000);
    EXPECT_EQ(node.free_memory_bytes(), 800);
    EXPECT_EQ(node.task_count(), 2U);
    EXPECT_EQ(node.TaskCountOf("web"), 2U);
    EXPECT_EQ(node.TaskCountOf("unknown"), 0U);
    tasks.clear();
    node.VisitTasks([&](const Task& task) {
      tasks.push_back(task.id);
      return true;
    });
    return Fit::kNo;
  };
  AddTasks("judged", 1);
  EXPECT_EQ(tasks, (std::vector<std::string>{"web0", "web1"}));
}

// As with an affinity, the filter's answer depends on the tasks that are placed on the node.
TEST_F(PluginFiltersTest, ATaskMayWaitForAnother) {
  filter_.judge = [](const NodeFacts& node) {
    return node.TaskCountOf("other") > 0 ? Fit::kYes : Fit::kNo;
  };
  AddTasks("judged", 1);
  AddTasks("judged", 1, "given", [](Task& task) {
    task.slot = 0;
    task.node_id = "n2";
  });
  EXPECT_EQ(NodeOf("task0"), "");
  EXPECT_EQ(Error("given0"), "not liked on 1 node");
  AddTasks("other", 3, "other");
  EXPECT_NE(NodeOf("task0"), "");
  EXPECT_EQ(world_.GetTask("given0")->status.state, pb::ASSIGNED);
}

TEST_F(PluginFiltersTest, AnErrorKeepsOnlyItsTasksWaiting) {
  filter_.error = Status(Code::kInvalidArgument, "label judged is empty");
  AddTasks("judged", 1);
  AddTasks("other", 1, "other");
  EXPECT_EQ(Error("task0"), "no suitable node (scripted: label judged is empty)");
  EXPECT_NE(NodeOf("other0"), "");
  filter_.error = Status::Ok();
  EXPECT_TRUE(world_.Until([this] { return !NodeOf("task0").empty(); }));
}

TEST_F(PluginFiltersTest, AFilterThatTakesTooLongIsNotAskedForAWhile) {
  filter_.judge_time = 1s;
  filter_.judge = [](const NodeFacts& node) {
    return node.node().id() == "n3" ? Fit::kYes : Fit::kNo;
  };
  AddTasks("judged", 1);
  AddTasks("other", 1, "other");
  EXPECT_EQ(Error("task0"), "no suitable node (scripted: takes too long to answer)");
  EXPECT_NE(NodeOf("other0"), "");
  const int answers = filter_.answers;
  EXPECT_LT(answers, 3);
  world_.EditNode("n1", [](pb::Node& node) { Offer(node, 1, 1); });
  AddTasks("judged", 1, "more");
  EXPECT_EQ(filter_.answers, answers);
  filter_.judge_time = {};
  EXPECT_TRUE(
      world_.Until([this] { return !NodeOf("task0").empty() && !NodeOf("more0").empty(); }));
}

// If JudgeFor is skipped, the scheduler cannot know which tasks the filter concerns.
TEST_F(PluginFiltersTest, NoTaskIsPlacedWhileASlowJudgeForIsPaused) {
  filter_.judge_for_time = 1s;
  AddTasks("other", 1, "other");
  EXPECT_NE(NodeOf("other0"), "");
  const Duration before = filter_.time;
  AddTasks("judged", 1);
  EXPECT_EQ(Error("task0"), "no suitable node (scripted: takes too long to answer)");
  EXPECT_EQ(filter_.time, before);
  filter_.judge_for_time = {};
  EXPECT_TRUE(world_.Until([this] { return !NodeOf("task0").empty(); }));
}

}  // namespace
}  // namespace swarm::scheduler
