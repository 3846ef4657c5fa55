#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "job_rules.h"
#include "orchestrator_world.h"

namespace swarm::orchestrator {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;
using testing::UnorderedElementsAre;

class JobsTest : public testing::Test {
 protected:
  void AddJob(std::uint64_t completions, std::uint64_t at_once,
              const std::function<void(pb::Service&)>& edit = {}) {
    world_.AddService("job", 0, [&](pb::Service& service) {
      auto& job = *service.mutable_spec()->mutable_replicated_job();
      job.set_total_completions(completions);
      job.set_max_concurrent(at_once);
      service.mutable_job_status()->mutable_job_iteration();
      PolicyOf(service).set_condition(pb::RestartPolicy::ANY);
      PolicyOf(service).mutable_delay()->set_seconds(2);
      if (edit) edit(service);
    });
  }
  void AddGlobalJob(const std::function<void(pb::Service&)>& edit = {}) {
    AddJob(0, 0, [&](pb::Service& service) {
      service.mutable_spec()->mutable_global_job();
      if (edit) edit(service);
    });
  }
  void RunAgain() {
    world_.UpdateService("job", [](pb::ServiceSpec& spec) {
      spec.mutable_task()->set_force_update(spec.task().force_update() + 1);
    });
  }
  // Returns the tasks that should complete, or have completed.
  std::vector<TaskPtr> Wanted() {
    auto out = world_.Tasks("job");
    std::erase_if(out, [](const TaskPtr& task) { return !IsWanted(*task); });
    return out;
  }
  std::vector<std::uint64_t> Slots() {
    std::vector<std::uint64_t> out;
    for (const TaskPtr& task : Wanted()) out.push_back(task->slot);
    return out;
  }
  std::set<std::string> Nodes() {
    std::set<std::string> out;
    for (const TaskPtr& task : Wanted()) out.insert(task->node_id);
    return out;
  }
  std::size_t Completed() {
    std::size_t out = 0;
    for (const TaskPtr& task : world_.Tasks("job")) out += task->status.state == pb::COMPLETE;
    return out;
  }
  void ChangeLeader() {
    world_.Stop();
    StartOrchestrator(world_);
  }
  // Assigns the task to the node, and marks it as running.
  void RunOn(const std::string& task_id, const std::string& node) {
    world_.EditTask(task_id, [&](Task& task) {
      task.node_id = node;
      task.status.state = pb::RUNNING;
    });
  }
  void SetAvailability(const std::string& node, pb::NodeSpec::Availability availability) {
    world_.EditNode(node, [=](pb::Node& n) { n.mutable_spec()->set_availability(availability); });
  }
  void SetNodeState(const std::string& node, pb::NodeStatus::State state) {
    world_.EditNode(node, [=](pb::Node& n) { n.mutable_status()->set_state(state); });
  }

  World world_;
};

// The expected behaviour is that of SwarmKit.
TEST_F(JobsTest, CreatesUpToMaxConcurrentTasks) {
  world_.AddCluster([](pb::Cluster& cluster) {
    cluster.mutable_spec()->mutable_task_defaults()->mutable_log_driver()->set_name("cluster's");
  });
  StartOrchestrator(world_);
  AddJob(10, 4);
  EXPECT_THAT(Slots(), ElementsAre(0, 1, 2, 3));
  for (const TaskPtr& task : Wanted()) {
    EXPECT_EQ(task->desired_state, pb::COMPLETE);
    ASSERT_TRUE(task->extras && task->extras->has_job_iteration);
    EXPECT_EQ(task->extras->job_iteration, 0u);
    EXPECT_EQ(task->extras->log_driver->name(), "cluster's");
  }
  // Near the end, only the missing tasks are created.
  for (int i = 0; i < 8; ++i) {
    for (const TaskPtr& task : Wanted()) {
      if (task->status.state == pb::COMPLETE) continue;
      world_.SetState(task->id, pb::COMPLETE);
      break;
    }
  }
  EXPECT_EQ(Completed(), 8u);
  EXPECT_THAT(Slots(), SizeIs(10));
}

TEST_F(JobsTest, EndsOnceAllHaveCompleted) {
  StartOrchestrator(world_);
  world_.RunTasks();
  AddJob(7, 3);
  EXPECT_TRUE(world_.Until([this] { return Completed() == 7; }));
  world_.sim().RunFor(1min);
  EXPECT_THAT(Slots(), ElementsAre(0, 1, 2, 3, 4, 5, 6));
  EXPECT_THAT(world_.Tasks("job"), SizeIs(7));
}

TEST_F(JobsTest, NothingRunsIfMaxConcurrentIsZero) {
  StartOrchestrator(world_);
  AddJob(3, 0);
  EXPECT_THAT(world_.Tasks("job"), IsEmpty());
}

// As in SwarmKit, existing tasks count, but tasks that are to stop do not. In SwarmKit, more tasks
// than completions are an error.
TEST_F(JobsTest, TasksThatExistAreCounted) {
  AddJob(4, 3);
  const auto add = [this](const std::string& id, std::uint64_t slot, pb::TaskState desired,
                          pb::TaskState state) {
    world_.AddTask(id, "job", [&](Task& task) {
      auto extras = std::make_shared<TaskExtras>();
      extras->has_job_iteration = true;
      task.extras = std::move(extras);
      task.slot = slot;
      task.desired_state = desired;
      task.status.state = state;
    });
  };
  add("done", 0, pb::COMPLETE, pb::COMPLETE);
  add("runs", 2, pb::COMPLETE, pb::RUNNING);
  add("stops", 1, pb::SHUTDOWN, pb::NEW);
  StartOrchestrator(world_);
  EXPECT_THAT(Slots(), ElementsAre(0, 1, 2, 3));
  for (const char* id : {"one", "more", "each"}) add(id, 5, pb::COMPLETE, pb::RUNNING);
  world_.SetState("runs", pb::COMPLETE);
  world_.sim().RunFor(5s);
  EXPECT_THAT(Slots(), ElementsAre(0, 1, 2, 3, 5)) << "each slot keeps only one task";
}

TEST_F(JobsTest, AFailedTaskIsStartedAgainInItsSlot) {
  StartOrchestrator(world_);
  AddJob(2, 1);
  world_.SetState(Wanted()[0]->id, pb::FAILED);
  ASSERT_THAT(Slots(), ElementsAre(0)) << "the slot is still under way";
  EXPECT_EQ(Wanted()[0]->desired_state, pb::READY);
  world_.sim().RunFor(1900ms);
  EXPECT_EQ(Wanted()[0]->desired_state, pb::READY);
  world_.sim().RunFor(200ms);
  EXPECT_EQ(Wanted()[0]->desired_state, pb::COMPLETE);
  world_.SetState(Wanted()[0]->id, pb::COMPLETE);
  EXPECT_THAT(Slots(), ElementsAre(0, 1)) << "a completed slot is not restarted";
}

// As in SwarmKit, except that SwarmKit restarts such tasks whenever it reconciles the service.
TEST_F(JobsTest, AfterTheLastAttemptASlotIsGivenUp) {
  StartOrchestrator(world_);
  world_.RunTasks([](const Task& task) { return task.slot == 0; });
  AddJob(3, 1, [](pb::Service& service) { PolicyOf(service).set_max_attempts(3); });
  EXPECT_TRUE(world_.Until([this] { return Completed() == 2; }));
  const auto failed = [this] {
    std::size_t out = 0;
    for (const TaskPtr& task : world_.Tasks("job")) out += task->status.state == pb::FAILED;
    return out;
  };
  EXPECT_EQ(failed(), 4u);
  ChangeLeader();
  world_.sim().RunFor(1min);
  EXPECT_EQ(failed(), 4u);
  EXPECT_THAT(world_.Tasks("job"), SizeIs(6));
  RunAgain();
  EXPECT_TRUE(world_.Until([&] { return Completed() == 4; })) << "a new run tries again";
}

TEST_F(JobsTest, ANewLeaderCountsEarlierAttempts) {
  StartOrchestrator(world_);
  world_.RunTasks([](const Task&) { return true; });
  AddJob(1, 1, [](pb::Service& service) { PolicyOf(service).set_max_attempts(3); });
  for (int i = 0; i < 20; ++i) {
    world_.sim().RunFor(700ms);
    ChangeLeader();
  }
  world_.sim().RunFor(1min);
  EXPECT_THAT(world_.Tasks("job"), SizeIs(4));
  EXPECT_THAT(Wanted(), IsEmpty());
}

TEST_F(JobsTest, AttemptsAreCountedInTheWindow) {
  StartOrchestrator(world_);
  AddJob(1, 1, [](pb::Service& service) {
    PolicyOf(service).set_max_attempts(1);
    PolicyOf(service).mutable_window()->set_seconds(10);
  });
  for (int i = 0; i < 3; ++i) {
    ASSERT_THAT(Wanted(), SizeIs(1)) << i;
    world_.sim().RunFor(15s);
    world_.SetState(Wanted()[0]->id, pb::FAILED);
  }
  ASSERT_THAT(Wanted(), SizeIs(1));
  world_.sim().RunFor(3s);
  world_.SetState(Wanted()[0]->id, pb::FAILED);
  EXPECT_THAT(Wanted(), IsEmpty());
}

// The expected behaviour is that of SwarmKit.
TEST_F(JobsTest, WithoutRestartsEachSlotHasOneTask) {
  StartOrchestrator(world_);
  world_.RunTasks([](const Task&) { return true; });
  AddJob(3, 2,
         [](pb::Service& service) { PolicyOf(service).set_condition(pb::RestartPolicy::NONE); });
  world_.sim().RunFor(10s);
  ChangeLeader();
  world_.sim().RunFor(10s);
  EXPECT_THAT(world_.Tasks("job"), SizeIs(3));
}

// The expected behaviour is that of SwarmKit.
TEST_F(JobsTest, ANewRunReplacesTheTasksOfTheOneBefore) {
  world_.AddCluster();
  StartOrchestrator(world_);
  AddJob(3, 2);
  world_.SetState(Wanted()[0]->id, pb::COMPLETE);
  const auto before = Wanted();
  for (const TaskPtr& task : before) {
    if (task->slot == 1) RunOn(task->id, "");
  }
  RunAgain();
  EXPECT_EQ(world_.GetTask(before[0]->id)->status.state, pb::COMPLETE) << "stays as history";
  EXPECT_EQ(world_.GetTask(before[1]->id)->desired_state, pb::REMOVE);
  std::vector<std::uint64_t> slots;
  for (const TaskPtr& task : Wanted()) {
    if (task->extras->job_iteration == 1) slots.push_back(task->slot);
  }
  EXPECT_THAT(slots, ElementsAre(0, 1));
}

// The expected behaviour is that of SwarmKit.
TEST_F(JobsTest, ARemovedJobTakesItsTasksAway) {
  StartOrchestrator(world_);
  AddJob(3, 2);
  const std::string id = Wanted()[0]->id;
  RunOn(id, "");
  world_.RemoveService("job");
  ASSERT_THAT(world_.Tasks("job"), SizeIs(2));
  EXPECT_EQ(world_.GetTask(id)->desired_state, pb::REMOVE);
  world_.SetState(id, pb::SHUTDOWN);
  EXPECT_TRUE(world_.Until([this] { return world_.Tasks("job").empty(); }));
}

TEST_F(JobsTest, ATaskOfALostNodeRunsElsewhereAtOnceAndIsNoFailure) {
  for (const char* id : {"n", "m"}) world_.AddNode(id);
  StartOrchestrator(world_);
  AddJob(1, 1,
         [](pb::Service& service) { PolicyOf(service).set_condition(pb::RestartPolicy::NONE); });
  const std::string lost = Wanted()[0]->id;
  RunOn(lost, "n");
  world_.sim().RunFor(1s);
  SetNodeState("n", pb::NodeStatus::DOWN);
  ASSERT_THAT(Wanted(), SizeIs(1));
  const std::string next = Wanted()[0]->id;
  EXPECT_NE(next, lost);
  EXPECT_EQ(Wanted()[0]->desired_state, pb::COMPLETE) << "without a delay";
  EXPECT_EQ(Wanted()[0]->slot, 0u);
  // The lost task had completed after all.
  RunOn(next, "m");
  world_.SetState(lost, pb::COMPLETE);
  EXPECT_EQ(world_.GetTask(next)->desired_state, pb::SHUTDOWN);
  // Its replacement completes too, just before it is told to stop.
  world_.SetState(next, pb::COMPLETE);
  EXPECT_TRUE(world_.Until([&] { return !world_.GetTask(next); })) << "the duplicate is removed";
  EXPECT_EQ(Completed(), 1u);
}

// Drains the node of a job's only task, which then ends in the given way.
class DrainedJobTest : public JobsTest, public testing::WithParamInterface<pb::TaskState> {};

TEST_P(DrainedJobTest, ItsTaskMovesOnceItHasStoppedUnlessItHasCompleted) {
  world_.AddNode("n");
  StartOrchestrator(world_);
  AddJob(1, 1);
  const std::string old = Wanted()[0]->id;
  RunOn(old, "n");
  SetAvailability("n", pb::NodeSpec::DRAIN);
  EXPECT_EQ(world_.GetTask(old)->desired_state, pb::SHUTDOWN);
  ASSERT_THAT(Wanted(), SizeIs(1));
  const std::string next = Wanted()[0]->id;
  world_.sim().RunFor(3s);
  ChangeLeader();
  world_.sim().RunFor(3s);
  EXPECT_EQ(world_.GetTask(next)->desired_state, pb::READY) << "the old task still runs";
  world_.SetState(old, GetParam());
  const bool done = GetParam() == pb::COMPLETE;
  EXPECT_EQ(world_.GetTask(next)->desired_state, done ? pb::SHUTDOWN : pb::COMPLETE);
}

INSTANTIATE_TEST_SUITE_P(, DrainedJobTest, testing::Values(pb::SHUTDOWN, pb::COMPLETE));

// The parameters are the history limit of a slot, and the expected number of the job's tasks.
class JobHistoryTest : public JobsTest,
                       public testing::WithParamInterface<std::pair<int, std::size_t>> {};

TEST_P(JobHistoryTest, IsTrimmedButKeepsCompletedTasks) {
  world_.AddCluster([](pb::Cluster& cluster) {
    cluster.mutable_spec()->mutable_orchestration()->set_task_history_retention_limit(
        GetParam().first);
  });
  StartOrchestrator(world_);
  AddJob(2, 2);
  for (int i = 0; i < 6; ++i) {
    world_.sim().RunFor(5s);
    world_.SetState(Wanted()[0]->id, pb::FAILED);
  }
  world_.sim().RunFor(5s);
  for (const TaskPtr& task : Wanted()) world_.SetState(task->id, pb::COMPLETE);
  world_.sim().RunFor(5s);
  EXPECT_EQ(Completed(), 2u);
  EXPECT_THAT(world_.Tasks("job"), SizeIs(GetParam().second));
}

INSTANTIATE_TEST_SUITE_P(, JobHistoryTest,
                         testing::Values(std::pair(0, 2), std::pair(2, 3), std::pair(-1, 8)));

class GlobalJobsTest : public JobsTest {
 protected:
  void AddLabelledNode(const std::string& id, const std::string& zone) {
    world_.AddNode(id, [&](pb::Node& node) {
      (*node.mutable_spec()->mutable_annotations()->mutable_labels())["zone"] = zone;
    });
  }
  static void InZoneA(pb::Service& service) {
    service.mutable_spec()->mutable_task()->mutable_placement()->add_constraints(
        "node.labels.zone == a");
  }
};

// As in SwarmKit, except that SwarmKit runs the job on a new node only after the next change of the
// service.
TEST_F(GlobalJobsTest, RunsOnceOnEachEligibleNode) {
  AddLabelledNode("a", "a");
  AddLabelledNode("b", "b");
  AddLabelledNode("paused", "a");
  AddLabelledNode("down", "a");
  SetAvailability("paused", pb::NodeSpec::PAUSE);
  SetNodeState("down", pb::NodeStatus::DOWN);
  StartOrchestrator(world_);
  AddGlobalJob(InZoneA);
  EXPECT_THAT(Nodes(), UnorderedElementsAre("a"));
  EXPECT_EQ(Wanted()[0]->desired_state, pb::COMPLETE);
  AddLabelledNode("new", "a");
  EXPECT_THAT(Nodes(), UnorderedElementsAre("a", "new"));
  SetNodeState("down", pb::NodeStatus::READY);
  SetAvailability("paused", pb::NodeSpec::ACTIVE);
  EXPECT_THAT(Nodes(), UnorderedElementsAre("a", "down", "new", "paused"));
  for (const TaskPtr& task : Wanted()) world_.SetState(task->id, pb::COMPLETE);
  SetNodeState("a", pb::NodeStatus::DOWN);
  SetNodeState("a", pb::NodeStatus::READY);
  ChangeLeader();
  EXPECT_THAT(world_.Tasks("job"), SizeIs(4)) << "the job runs only once on each node";
  world_.RemoveNode("new");
  EXPECT_TRUE(world_.Until([this] { return world_.Tasks("job").size() == 3; }));
}

TEST_F(GlobalJobsTest, ADrainedNodeRerunsItsTaskAndADownNodeKeepsIt) {
  for (const char* id : {"away", "drained"}) AddLabelledNode(id, "a");
  StartOrchestrator(world_);
  AddGlobalJob();
  std::map<std::string, std::string> ids;
  for (const TaskPtr& task : Wanted()) {
    ids[task->node_id] = task->id;
    world_.SetState(task->id, pb::RUNNING);
  }
  SetAvailability("drained", pb::NodeSpec::DRAIN);
  SetNodeState("away", pb::NodeStatus::DOWN);
  EXPECT_EQ(world_.GetTask(ids["drained"])->desired_state, pb::SHUTDOWN);
  EXPECT_THAT(Nodes(), UnorderedElementsAre("away"));
  world_.SetState(ids["drained"], pb::SHUTDOWN);
  SetAvailability("drained", pb::NodeSpec::ACTIVE);
  SetNodeState("away", pb::NodeStatus::READY);
  world_.SetState(ids["away"], pb::COMPLETE);
  EXPECT_THAT(Nodes(), UnorderedElementsAre("away", "drained"));
  EXPECT_THAT(world_.Tasks("job"), SizeIs(3));
}

// As in SwarmKit, except that SwarmKit does not enforce the restart limit here.
TEST_F(GlobalJobsTest, AFailedTaskIsStartedAgainOnItsNodeWithinTheLimit) {
  for (const char* id : {"a", "b"}) AddLabelledNode(id, "a");
  StartOrchestrator(world_);
  world_.RunTasks([](const Task& task) { return task.node_id == "a"; });
  AddGlobalJob([](pb::Service& service) { PolicyOf(service).set_max_attempts(3); });
  world_.sim().RunFor(1min);
  std::map<std::string, int> tasks;
  for (const TaskPtr& task : world_.Tasks("job")) ++tasks[task->node_id];
  EXPECT_EQ(tasks, (std::map<std::string, int>{{"a", 4}, {"b", 1}}));
  EXPECT_THAT(Nodes(), UnorderedElementsAre("b"));
}

TEST_F(JobsTest, AStoredJobBeyondTheLimitsGetsABoundedNumberOfTasks) {
  AddJob(UINT64_MAX, UINT64_MAX, [](pb::Service& service) {
    service.mutable_spec()->mutable_task()->mutable_container()->add_env(std::string(300'000, 'x'));
  });
  StartOrchestrator(world_);
  EXPECT_THAT(world_.Tasks("job"), SizeIs(111)) << "as many tasks as fit into 32 MiB";
}

}  // namespace
}  // namespace swarm::orchestrator
