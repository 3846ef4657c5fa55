// Tests nodes that become unreachable and return. Tasks start slowly.
#include <gmock/gmock.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <set>

#include "components.h"
#include "conditions/node_status.h"
#include "conditions/task_status.h"
#include "invariants.h"
#include "runs.h"
#include "slots/standbys.h"
#include "task_counts/spread_warning.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

void RestartOnce(pb::Service& service) {
  auto& restart = *service.mutable_spec()->mutable_task()->mutable_restart();
  restart.set_condition(pb::RestartPolicy::ON_FAILURE);
  restart.set_max_attempts(1);
}
void RestartNever(pb::Service& service) {
  service.mutable_spec()->mutable_task()->mutable_restart();
}
void RunJobOnce(pb::Service& service) {
  RestartNever(service);
  service.mutable_spec()->mutable_replicated_job()->set_max_concurrent(3);
  service.mutable_spec()->mutable_replicated_job()->set_total_completions(3);
}

// The manager n0, and the workers n1 and n2.
class SilenceWorld : public fakes::World {
 public:
  explicit SilenceWorld(std::uint64_t seed = 1) : World(seed) {
    DoNotSettle();
    AddCluster([](pb::Cluster& cluster) {
      cluster.mutable_spec()->mutable_orchestration()->set_task_history_retention_limit(5);
    });
    for (const char* id : {"n0", "n1", "n2"}) AddNode(id);
    EditNode("n0", [](pb::Node& node) { node.set_role(pb::MANAGER); });
    StartComponents(*this);
  }

  void ChangeLeader() {
    Stop();
    sim().Settle();
    StartComponents(*this);
  }
  void MakeUnreachable(const std::string& id,
                       std::string_view why = conditions::TextOf(conditions::NodeReason::kSilent)) {
    EditNode(id, [why](pb::Node& node) {
      node.mutable_status()->set_state(pb::NodeStatus::DOWN);
      node.mutable_status()->set_message(std::string(why));
    });
  }
  void MakeReachable(const std::string& id) {
    EditNode(id, [](pb::Node& node) { node.mutable_status()->set_state(pb::NodeStatus::READY); });
  }
  // The agents of the nodes that are up report once a second.
  void Pass(Duration time) {
    for (; time > 0s; time -= 1s) {
      sim().RunFor(1s);
      const auto tasks = view()->FindTasks(By::All());
      for (const TaskPtr& task : *tasks) {
        if (const pb::TaskState next = NextState(*task); next != task->status.state)
          SetState(task->id, next);
      }
    }
  }
  void EndTaskByNodeShutdown(const std::string& task_id) {
    EditTask(task_id, [](Task& task) {
      task.status.state = pb::SHUTDOWN;
      task.status.message = conditions::TextOf(conditions::TaskReason::kReboot);
    });
  }
  std::set<std::string> Ids(const std::string& service_id) {
    std::set<std::string> out;
    for (const TaskPtr& task : Wanted(service_id)) out.insert(task->id);
    return out;
  }
  std::string VerdictOn(const std::string& service_id) {
    task_counts::Tally tally;
    tally.Begin(*view());
    const auto verdict =
        task_counts::Judge(Service(service_id), tally, *view(), runtime().clock().Now());
    return task_counts::StateName(verdict.state) + (" " + verdict.reason) +
           task_counts::SpreadWarning(verdict, tally, service_data::EmptyCatalog(), *view());
  }

  bool starts_fail = false;

 private:
  pb::TaskState NextState(const Task& task) {
    constexpr int kStartSeconds = 10;
    const pb::TaskState state = task.status.state;
    if (state < pb::ASSIGNED || IsTerminal(state) ||
        view()->Get<pb::Node>(task.node_id)->status().state() != pb::NodeStatus::READY)
      return state;
    if (task.desired_state >= pb::SHUTDOWN) return pb::SHUTDOWN;
    if (task.desired_state == pb::READY) return pb::READY;
    if (state < pb::STARTING) return starts_fail ? pb::FAILED : pb::STARTING;
    return ++starting_[task.id] < kStartSeconds ? state : pb::RUNNING;
  }

  std::map<std::string, int> starting_;
};

// Checks at each commit that a slot which had a running task still has a wanted task.
class ServedSlots {
 public:
  ServedSlots(Store& store, Loop& loop, std::map<std::string, int>& counters)
      : counters_(counters) {
    subscription_ = store
                        .ReadAndWatch({{Table::kTask}}, loop,
                                      [this](const CommitPtr& commit) { Check(*commit); })
                        .second;
  }

 private:
  void Check(const Commit& commit) {
    for (const Event& event : commit.events) {
      if (!event.task) continue;
      const Task& task = *event.task;
      const std::string slot =
          task.service_id + "." + (task.slot == 0 ? task.node_id : std::to_string(task.slot));
      if (task.status.state == pb::RUNNING && task.desired_state <= pb::COMPLETE) {
        serving_[slot].insert(task.id);
      } else if (serving_.contains(slot)) {
        serving_[slot].erase(task.id);
      }
      if (event.old_task && slots::IsStandby(*event.old_task) && !slots::IsStandby(task))
        ++counters_["standbys that become " + pb::TaskState_Name(task.desired_state)];
    }
    for (const auto& [slot, tasks] : serving_) ASSERT_FALSE(tasks.empty()) << slot;
  }

  std::map<std::string, int>& counters_;
  std::map<std::string, std::set<std::string>> serving_;
  std::unique_ptr<Subscription> subscription_;
};

void Flap(SilenceWorld& world) {
  Random& random = world.sim().random();
  const std::string node = "n" + std::to_string(random.Below(3));
  const std::uint64_t action = random.Below(10);
  if (action < 2) {
    world.MakeUnreachable(node);
  } else if (action == 2) {
    for (const char* id : {"n1", "n2"})
      world.MakeUnreachable(id, conditions::TextOf(conditions::NodeReason::kMassLoss));
  } else if (action < 5) {
    world.ChangeLeader();
  } else {
    world.MakeReachable(node);
  }
  world.starts_fail = random.Below(8) == 0;
  world.sim().RunFor(random.Between(0ms, 100ms));
  if (random.Below(3) > 0) world.Pass(random.Between(1s, 14s));
}

void PlayOutages(std::uint64_t seed, std::map<std::string, int>& counters) {
  SilenceWorld world(seed);
  const auto loop = world.runtime().NewLoop("checks", LoopKind::kShared);
  const Invariants invariants(world.store(), *loop);
  const ServedSlots served(world.store(), *loop, counters);
  world.AddService("web", 3);
  world.AddService("limited", 3, RestartOnce);
  world.AddService("once", 3, RestartNever);
  world.AddService("job", 3, RunJobOnce);
  world.AddService("agent", 3,
                   [](pb::Service& service) { service.mutable_spec()->mutable_global(); });
  world.AddService("db", 3, [](pb::Service& service) {
    service.mutable_spec()->mutable_task()->mutable_placement()->add_constraints("node.id==n1");
  });
  world.Pass(15s);
  const auto databases = world.Ids("db");
  for (int step = 0; step < 30; ++step) Flap(world);
  for (const char* id : {"n0", "n1", "n2"}) world.MakeReachable(id);
  world.Pass(20s);
  for (const char* id : {"web", "limited", "db"}) EXPECT_EQ(world.Wanted(id).size(), 3U) << id;
  for (const char* id : {"once", "job", "agent"}) EXPECT_EQ(world.Tasks(id).size(), 3U) << id;
  EXPECT_EQ(world.view()->FindTasks(By::TaskState(pb::RUNNING))->size(), 18U);
  EXPECT_EQ(world.Ids("db"), databases);
  EXPECT_THAT(invariants.broken(), testing::IsEmpty());
}

TEST(SilenceSimulationTest, NoTaskEndsBeforeItsSuccessorServes) {
  const Seeds seeds(20, 1000);
  std::map<std::string, int> counters;
  for (std::uint64_t seed = seeds.first; seed < seeds.first + seeds.count && !HasFailure();
       ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    PlayOutages(seed, counters);
  }
  for (const auto& [what, count] : counters) std::printf("%s: %d\n", what.c_str(), count);
  EXPECT_TRUE(!seeds.all || counters.size() == 3)
      << "some standbys must be promoted, some must fail, and some must be removed";
}

void OnePerNode(pb::Service& service) {
  service.mutable_spec()->mutable_task()->mutable_placement()->set_max_replicas(1);
}

TEST(SilenceTest, AnUpdateSkipsAnUnreachableNodeAndCatchesUpAtItsReturn) {
  for (const bool global : {false, true}) {
    // The node becomes unreachable before the update, or while one of the slots is being updated.
    for (const Duration after : {0s, 6s, 20s, 34s}) {
      SilenceWorld world;
      world.AddService("web", 3, [global](pb::Service& service) {
        global ? (void)service.mutable_spec()->mutable_global() : OnePerNode(service);
      });
      world.Pass(15s);
      world.UpdateService("web", [](auto& spec) { spec.mutable_task()->set_force_update(1); });
      world.Pass(after);
      world.MakeUnreachable("n1");
      world.Pass(1min);
      EXPECT_EQ(world.Service("web")->update_status().state(), pb::UpdateStatus::COMPLETED)
          << global << " " << after.count();
      const Index before = world.view()->index();
      world.Pass(20s);
      EXPECT_EQ(world.view()->index(), before) << "nothing is written while the node is away";
      world.MakeReachable("n1");
      world.Pass(40s);
      EXPECT_EQ(world.VerdictOn("web"), "running ");
      for (const TaskPtr& task : world.Wanted("web")) EXPECT_EQ(task->spec->force_update(), 1U);
    }
  }
}

TEST(SilenceTest, ScalingDownRemovesTheUnreachableSlotFirst) {
  for (const char* silent : {"n0", "n1", "n2"}) {
    SilenceWorld world;
    world.AddService("web", 3, OnePerNode);
    world.Pass(15s);
    world.MakeUnreachable(silent);
    world.Pass(2s);
    world.UpdateService("web", [](auto& spec) { spec.mutable_replicated()->set_replicas(2); });
    world.Pass(3s);
    EXPECT_EQ(world.VerdictOn("web"), "running ");
    EXPECT_EQ(world.Wanted("web").size(), 2U);
  }
}

TEST(SilenceTest, OutagesUseNoRestartAttempt) {
  SilenceWorld world;
  world.AddService("web", 1, RestartOnce);
  world.Pass(15s);
  const std::string home = world.Wanted("web").at(0)->node_id;
  world.starts_fail = true;
  world.MakeUnreachable(home);
  world.Pass(30s);
  EXPECT_THAT(world.VerdictOn("web"), testing::StartsWith("failing"));
  world.starts_fail = false;
  world.MakeReachable(home);
  world.Pass(1s);
  EXPECT_EQ(world.VerdictOn("web"), "running ");
  for (int round = 0; round < 3; ++round) {
    const std::string node = world.Wanted("web").at(0)->node_id;
    world.MakeUnreachable(node);
    world.Pass(15s);
    world.MakeReachable(node);
    world.ChangeLeader();
    world.Pass(2s);
    EXPECT_NE(world.Wanted("web").at(0)->node_id, node);
  }
  world.SetState(world.Wanted("web").at(0)->id, pb::FAILED);
  world.Pass(20s);
  EXPECT_EQ(world.Running("web").size(), 1U);
}

TEST(SilenceTest, AStandbyGoesOnIfTheMachineReturnsWithoutItsTask) {
  SilenceWorld world;
  world.AddService("web", 1);
  world.Pass(15s);
  const TaskPtr old = world.Wanted("web").at(0);
  world.MakeUnreachable(old->node_id);
  world.Pass(4s);
  auto standby = world.Ids("web");
  standby.erase(old->id);
  world.MakeReachable(old->node_id);
  world.Pass(1s);
  world.EndTaskByNodeShutdown(old->id);
  world.Pass(15s);
  EXPECT_EQ(world.Ids("web"), standby);
  EXPECT_EQ(world.VerdictOn("web"), "running ");
}

TEST(SilenceTest, AnIsolatedLeaderServesWithStandbysButEndsNoTask) {
  SilenceWorld world;
  world.AddService("web", 3);
  world.Pass(15s);
  const auto before = world.Ids("web");
  for (const char* id : {"n1", "n2"})
    world.MakeUnreachable(id, conditions::TextOf(conditions::NodeReason::kMassLoss));
  world.Pass(30s);
  EXPECT_EQ(world.VerdictOn("web"), "running ");
  EXPECT_THAT(world.Ids("web"), testing::IsSupersetOf(before));
  // The leader reaches n1 again, so n2 now counts as really lost.
  world.MakeReachable("n1");
  world.Pass(10s);
  EXPECT_EQ(world.Wanted("web").size(), 3U);
  EXPECT_EQ(std::ranges::count(world.Wanted("web"), "n0", &Task::node_id), 2);
  world.MakeReachable("n2");
  world.Pass(2s);
  EXPECT_THAT(world.VerdictOn("web"),
              HasSubstr("running 2 replicas share node n0, and n2 has none"));
}

TEST(SilenceTest, ALostTaskWithoutRestartsFailsItsServiceUntilTheNextUpdate) {
  SilenceWorld world;
  world.AddService("web", 2, RestartNever);
  world.AddService("agent", 0,
                   [](pb::Service& service) { service.mutable_spec()->mutable_global(); });
  world.Pass(15s);
  const auto tasks = world.Wanted("web");
  world.MakeUnreachable(tasks.at(0)->node_id);
  world.Pass(2s);
  EXPECT_THAT(world.VerdictOn("web"), testing::ContainsRegex("^failing node .* is unreachable"));
  EXPECT_EQ(world.VerdictOn("agent"), "running ");
  world.MakeReachable(tasks[0]->node_id);
  world.EndTaskByNodeShutdown(tasks[0]->id);
  world.Pass(2s);
  world.ChangeLeader();
  world.Pass(15s);
  EXPECT_THAT(world.VerdictOn("web"), HasSubstr("failing a task was lost with its node"));
  world.UpdateService("web", [](pb::ServiceSpec&) {});
  world.Pass(15s);
  EXPECT_THAT(world.VerdictOn("web"), testing::StartsWith("running"));
  EXPECT_THAT(world.Ids("web"), testing::Contains(tasks.at(1)->id));
}

}  // namespace
}  // namespace swarm::test
