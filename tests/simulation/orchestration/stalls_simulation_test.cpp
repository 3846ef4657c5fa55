// Tests that a service is not held up by unavailable executors, slots without a node or extreme
// settings, but does wait for a task that uses its grace period.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <set>
#include <string>
#include <tuple>

#include "components.h"
#include "swarm/consensus.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

class StallsTest : public testing::Test {
 protected:
  using Edit = std::function<void(pb::ServiceSpec&)>;

  void Begin(std::initializer_list<const char*> nodes) {
    for (const char* id : nodes) {
      world_.AddNode(id,
                     [](pb::Node& node) { LabelsOf(node)["swarm.executors"] = "docker,process"; });
    }
    StartComponents(world_);
  }
  static google::protobuf::Map<std::string, std::string>& LabelsOf(pb::Node& node) {
    return *node.mutable_description()->mutable_engine()->mutable_labels();
  }
  void AddWeb(std::uint64_t replicas, const Edit& edit = {}) {
    world_.AddService("web", replicas, [&](pb::Service& service) {
      service.mutable_spec()->mutable_update()->set_parallelism(1);
      if (edit) edit(*service.mutable_spec());
    });
    Run(5s);
  }
  void SetImage(const std::string& image, const Edit& edit = {}) {
    world_.UpdateService("web", [&](pb::ServiceSpec& spec) {
      spec.mutable_task()->mutable_container()->set_image(image);
      if (edit) edit(spec);
    });
  }
  // Simulates the agents. The nodes in `stalled_nodes_` make no progress, and the tasks in
  // `unstoppable_tasks_` do not stop.
  void Run(Duration time) {
    for (; time > 0s; time -= 1s) {
      for (const TaskPtr& task : world_.Tasks("web")) {
        const pb::TaskState state = task->status.state;
        if (state < pb::ASSIGNED || state >= task->desired_state || IsTerminal(state)) continue;
        if (stalled_nodes_.contains(task->node_id) || unstoppable_tasks_.contains(task->id))
          continue;
        const bool stops = task->desired_state >= pb::SHUTDOWN;
        world_.SetState(task->id, stops ? pb::SHUTDOWN : task->desired_state);
        fewest_running_ = std::min(fewest_running_, world_.Running("web").size());
      }
      world_.sim().RunFor(1s);
    }
  }
  void ReportOutage(const std::string& node_id) {
    stalled_nodes_.insert(node_id);
    world_.EditNode(node_id, [](pb::Node& node) {
      LabelsOf(node)["swarm.unavailable.docker"] = "connection refused";
    });
  }
  void EndOutage(const std::string& node_id) {
    stalled_nodes_.erase(node_id);
    world_.EditNode(node_id,
                    [](pb::Node& node) { LabelsOf(node).erase("swarm.unavailable.docker"); });
  }
  std::multiset<std::string> Nodes() {
    std::multiset<std::string> out;
    for (const TaskPtr& task : world_.Running("web")) out.insert(task->node_id);
    return out;
  }
  int RunningWith(const std::string& image) {
    const auto tasks = world_.Running("web");
    return static_cast<int>(std::ranges::count_if(
        tasks, [&](const TaskPtr& task) { return task->spec->container().image() == image; }));
  }
  pb::UpdateStatus::UpdateState State() { return world_.Service("web")->update_status().state(); }
  void ChangeLeader() {
    world_.Stop();
    world_.sim().Settle();
    StartComponents(world_);
  }

  fakes::World world_;
  std::set<std::string> stalled_nodes_;
  std::set<std::string> unstoppable_tasks_;
  std::size_t fewest_running_ = 0;
};

using NodeIds = std::multiset<std::string>;

void RestartNothing(pb::ServiceSpec& spec) {
  spec.mutable_task()->mutable_restart()->set_condition(pb::RestartPolicy::NONE);
}

void OnePerNode(pb::ServiceSpec& spec) {
  spec.mutable_task()->mutable_placement()->set_max_replicas(1);
}

TEST_F(StallsTest, AnUnavailableExecutorGetsNoTasksAndTheirErrorSaysWhy) {
  Begin({"a"});
  ReportOutage("a");
  AddWeb(1);
  EXPECT_EQ(world_.Wanted("web").at(0)->status.err,
            "no suitable node (executor unavailable on 1 node); executor docker on a: connection "
            "refused");
  world_.AddService("other", 1, [](pb::Service& service) {
    (*service.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.executor"] =
        "process";
  });
  Run(5s);
  EXPECT_EQ(world_.Wanted("other").at(0)->node_id, "a") << "the node's other executor works";
  EndOutage("a");
  Run(5s);
  EXPECT_EQ(Nodes(), NodeIds{"a"});
}

TEST_F(StallsTest, AnOutageMovesOnlyUnstartedTasksWhateverTheRestartPolicy) {
  Begin({"a", "b"});
  AddWeb(2, RestartNothing);
  stalled_nodes_.insert("a");
  world_.UpdateService("web", [](pb::ServiceSpec& s) { s.mutable_replicated()->set_replicas(4); });
  Run(1min);
  ASSERT_EQ(Nodes(), (NodeIds{"a", "b", "b"}));
  ReportOutage("a");
  Run(3s);
  EXPECT_EQ(Nodes(), (NodeIds{"a", "b", "b", "b"}));
  EndOutage("a");
  Run(1min);
  EXPECT_EQ(Nodes(), (NodeIds{"a", "b", "b", "b"}));
  EXPECT_EQ(world_.Tasks("web").size(), 5u);
}

TEST_F(StallsTest, ANewLeaderMovesStrandedTasksOfAJob) {
  Begin({"a", "b"});
  stalled_nodes_.insert("a");
  AddWeb(0, [](pb::ServiceSpec& spec) {
    spec.mutable_replicated_job()->set_max_concurrent(2);
    spec.mutable_replicated_job()->set_total_completions(2);
    RestartNothing(spec);
  });
  world_.Stop();
  ReportOutage("a");
  StartComponents(world_);
  Run(5s);
  const auto tasks = world_.Tasks("web");
  EXPECT_EQ(std::ranges::count_if(tasks,
                                  [](const TaskPtr& t) { return t->status.state == pb::COMPLETE; }),
            2);
}

TEST_F(StallsTest, AGlobalUpdatePassesAnUnavailableExecutorAndReachesItLater) {
  Begin({"a", "b", "c"});
  AddWeb(0, [](pb::ServiceSpec& spec) { spec.mutable_global(); });
  stalled_nodes_.insert("a");
  SetImage("new");
  Run(20s);
  ReportOutage("a");
  Run(2min);
  EXPECT_EQ(State(), pb::UpdateStatus::COMPLETED) << "a skipped node must not fail the update";
  EXPECT_EQ(RunningWith("new"), 2);
  EndOutage("a");
  Run(10s);
  EXPECT_EQ(RunningWith("new"), 3);
  EXPECT_EQ(world_.Wanted("web").size(), 3u);
}

// The parameters are the replicas on three nodes, the parallelism, and the second in which the
// leader changes.
class SlotsWithoutNodeTest : public StallsTest,
                             public testing::WithParamInterface<std::tuple<int, int, int>> {};

TEST_P(SlotsWithoutNodeTest, TheUpdateReachesAllSlots) {
  const auto [replicas, parallelism, change] = GetParam();
  Begin({"a", "b", "c"});
  AddWeb(replicas, OnePerNode);
  fewest_running_ = 3;
  SetImage("new",
           [n = parallelism](pb::ServiceSpec& s) { s.mutable_update()->set_parallelism(n); });
  Run(std::chrono::seconds(change));
  const bool changes = change > 0;
  if (changes) ChangeLeader();
  Run(1min);
  EXPECT_EQ(RunningWith("new"), 3);
  EXPECT_EQ(State(), pb::UpdateStatus::COMPLETED);
  for (const TaskPtr& task : world_.Wanted("web")) {
    EXPECT_EQ(task->spec->container().image(), "new");
  }
  if (parallelism == 1 && !changes) {
    EXPECT_EQ(fewest_running_, 2u);
  }
}

INSTANTIATE_TEST_SUITE_P(, SlotsWithoutNodeTest,
                         testing::Combine(testing::Values(4, 7), testing::Values(0, 1, 2),
                                          testing::Range(0, 5)));

TEST_F(StallsTest, AnUpdateThatAddsSlotsWithoutRoomEnds) {
  Begin({"a", "b"});
  AddWeb(2, OnePerNode);
  SetImage("new", [](pb::ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(5); });
  Run(1min);
  EXPECT_EQ(RunningWith("new"), 2);
  EXPECT_EQ(State(), pb::UpdateStatus::COMPLETED);
}

TEST_F(StallsTest, AVersionThatFitsNowhereStopsNoTask) {
  Begin({"a", "b", "c"});
  AddWeb(5, OnePerNode);
  SetImage("new", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_placement()->add_constraints("node.hostname==nowhere");
  });
  Run(5min);
  EXPECT_EQ(RunningWith("image"), 3);
  EXPECT_EQ(State(), pb::UpdateStatus::UPDATING);
}

class GracePeriodTest : public StallsTest {
 protected:
  void SetUp() override {
    Begin({"a", "b"});
    AddWeb(1, [](pb::ServiceSpec& spec) {
      spec.mutable_task()->mutable_container()->mutable_stop_grace_period()->set_seconds(300);
    });
    old_ = world_.Running("web").at(0);
    unstoppable_tasks_.insert(old_->id);
    SetImage("new");
    Run(290s);
    ASSERT_EQ(RunningWith("new"), 0);
  }

  TaskPtr old_;
};

TEST_F(GracePeriodTest, TheNewTaskStartsWhenTheOldOneHasStopped) {
  unstoppable_tasks_.clear();
  Run(3s);
  EXPECT_EQ(RunningWith("new"), 1);
}

TEST_F(GracePeriodTest, ATaskThatNeverStopsIsNotWaitedForEver) {
  Run(45s);
  EXPECT_EQ(RunningWith("new"), 1);
}

TEST_F(GracePeriodTest, TheNextUpdateAndTheNextLeaderWaitToo) {
  SetImage("newer");
  Run(2min);
  ChangeLeader();
  Run(2min);
  EXPECT_EQ(RunningWith("newer"), 0);
  unstoppable_tasks_.clear();
  Run(10s);
  EXPECT_EQ(RunningWith("newer"), 1);
}

TEST_F(GracePeriodTest, ANodeThatIsDownIsNotWaitedFor) {
  world_.EditNode(old_->node_id,
                  [](pb::Node& node) { node.mutable_status()->set_state(pb::NodeStatus::DOWN); });
  Run(10s);
  EXPECT_EQ(RunningWith("new"), 1);
}

TEST_F(StallsTest, DurationsThatOverflowAreVeryLong) {
  constexpr std::int64_t kMost = std::numeric_limits<std::int64_t>::max();
  Begin({"a"});
  AddWeb(3, [](pb::ServiceSpec& spec) {
    spec.mutable_update()->mutable_delay()->set_seconds(kMost);
    spec.mutable_update()->mutable_monitor()->set_seconds(-kMost);
    spec.mutable_task()->mutable_container()->mutable_stop_grace_period()->set_seconds(kMost);
    auto& restart = *spec.mutable_task()->mutable_restart();
    restart.set_condition(pb::RestartPolicy::ANY);
    restart.set_max_attempts(std::numeric_limits<std::uint64_t>::max());
    restart.mutable_delay()->set_seconds(kMost);
    restart.mutable_window()->set_seconds(kMost);
  });
  SetImage("new");
  Run(1min);
  ASSERT_EQ(RunningWith("new"), 1);
  // A new leader updates the slot that is down first. The failure of that version leaves it down.
  for (const char* image : {"image", "new"}) {
    const TaskPtr task = world_.Running("web").at(2);
    ASSERT_EQ(task->spec->container().image(), image);
    world_.SetState(task->id, pb::FAILED);
    Run(1min);
    EXPECT_EQ(world_.Wanted("web").at(2)->desired_state, pb::READY);
    ChangeLeader();
    Run(1min);
  }
  EXPECT_EQ(world_.Wanted("web").at(2)->desired_state, pb::READY);
}

TEST_F(StallsTest, ANanFailureRatioKeepsTheUpdateDelay) {
  Begin({"a"});
  AddWeb(3, [](pb::ServiceSpec& spec) {
    spec.mutable_update()->mutable_delay()->set_seconds(100);
    spec.mutable_update()->set_max_failure_ratio(std::numeric_limits<float>::quiet_NaN());
  });
  SetImage("new");
  Run(90s);
  EXPECT_EQ(RunningWith("new"), 1);
  Run(10min);
  EXPECT_EQ(State(), pb::UpdateStatus::COMPLETED);
}

TEST_F(StallsTest, AnUpdateWhoseTasksCannotBeStoredPausesAndStopsNothing) {
  Begin({"a"});
  // For a task that does not run, one step writes both the task and its successor, which together
  // are larger than the service.
  world_.EditNode("a",
                  [](pb::Node& n) { n.mutable_spec()->set_availability(pb::NodeSpec::PAUSE); });
  AddWeb(2, [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->add_env(std::string(kMaxEntryBytes * 2 / 5, 'x'));
  });
  const auto before = world_.Wanted("web");
  ASSERT_EQ(before.size(), 2u);
  world_.Write([](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("web"));
    service->mutable_spec_version()->set_index(99);
    service->mutable_spec()->mutable_task()->mutable_container()->add_env(
        std::string(kMaxEntryBytes * 2 / 5, 'y'));
    return tx.Update(std::move(service));
  });
  Run(1min);
  EXPECT_EQ(State(), pb::UpdateStatus::PAUSED);
  EXPECT_EQ(world_.Wanted("web"), before);
}

}  // namespace
}  // namespace swarm::test
