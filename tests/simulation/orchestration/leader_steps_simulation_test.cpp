// Tests a scenario of services and jobs. It runs once with one leader, and then repeatedly with a
// leader that dies at a different step each time. The outcome must be the same, and no needless
// task may be started.
#include <gtest/gtest.h>

#include <cstdio>
#include <map>
#include <optional>
#include <string>

#include "components.h"
#include "fakes/memory_consensus.h"
#include "runs.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kFailingSlot = 4;  // the slot of the job that fails

class ServicesScenario {
 public:
  // The leader dies after `death_step` callbacks. With `commits_pending`, its pending proposals
  // still commit.
  explicit ServicesScenario(std::optional<std::uint64_t> death_step = {},
                            bool commits_pending = false)
      : death_step_(death_step),
        commits_pending_(commits_pending),
        loop_(world_.runtime().NewLoop("story", LoopKind::kShared)),
        subscription_(world_.store().Watch({{Table::kTask}}, *loop_, [this](const CommitPtr& c) {
          for (const Event& event : c->events) Count(event);
        })) {
    world_.DoNotSettle();
    world_.AddCluster();
    for (const char* id : {"n0", "n1", "n2"}) world_.AddNode(id);
    world_.RunAssignedTasks(
        [](const Task& task) { return task.service_id == "import" && task.slot == kFailingSlot; });
    StartComponents(world_);
  }

  void Play() {
    world_.AddService("web", 3, [](pb::Service& service) {
      service.mutable_spec()->mutable_update()->set_order(pb::UpdateConfig::START_FIRST);
      service.mutable_spec()->mutable_update()->mutable_monitor()->set_seconds(1);
    });
    world_.AddService("agent", 0, [](pb::Service& s) { s.mutable_spec()->mutable_global(); });
    world_.AddService("probe", 0, [](pb::Service& s) { s.mutable_spec()->mutable_global_job(); });
    world_.AddService("import", 0, [](pb::Service& service) {
      auto& spec = *service.mutable_spec();
      spec.mutable_replicated_job()->set_total_completions(6);
      spec.mutable_replicated_job()->set_max_concurrent(2);
      auto& restart = *spec.mutable_task()->mutable_restart();
      restart.set_condition(pb::RestartPolicy::ON_FAILURE);
      restart.set_max_attempts(2);
      restart.mutable_delay()->set_seconds(1);
    });
    RunFor(15s);
    for (const char* id : {"web", "agent", "import"}) {
      world_.UpdateService(id, [](pb::ServiceSpec& spec) {
        spec.mutable_task()->mutable_container()->set_image("new");
      });
    }
    RunFor(5s);
    world_.UpdateService("web",
                         [](pb::ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(4); });
    RunFor(2min);
  }

  // Describes which tasks run, which have completed, and how often tasks were started.
  std::string Outcome() {
    std::string out;
    for (const char* id : {"agent", "import", "probe", "web"}) {
      const auto service = world_.Service(id);
      out += std::string(id) + " " + service->update_status().message() + ":";
      std::map<std::string, int> ends;
      for (const TaskPtr& task : world_.Tasks(id)) {
        const pb::TaskState state = task->status.state;
        if (state == pb::RUNNING || state == pb::COMPLETE) ++ends[TaskKey(*task)];
      }
      for (const auto& [place, count] : ends) out += " " + place + "*" + std::to_string(count);
      out += "\n";
    }
    for (const auto& [place, count] : started_) {
      out += " " + place + " started " + std::to_string(count) + "\n";
    }
    return out;
  }
  std::uint64_t steps() const { return steps_; }
  bool died() const { return died_; }

 private:
  // Returns a key made of the task's service, slot or node, image, and job iteration.
  static std::string TaskKey(const Task& task) {
    const bool job = task.extras && task.extras->has_job_iteration;
    const bool numbered = task.service_id == "web" || task.service_id == "import";
    return task.service_id + "." + (numbered ? std::to_string(task.slot) : task.node_id) + "/" +
           task.spec->container().image() +
           (job ? "/" + std::to_string(task.extras->job_iteration) : "");
  }
  void Count(const Event& event) {
    if (event.change != Change::kUpdate || !event.old_task) return;
    const pb::TaskState now = event.task->status.state;
    const bool starts = now == pb::RUNNING || now == pb::FAILED;
    if (starts && event.old_task->status.state < pb::RUNNING) ++started_[TaskKey(*event.task)];
  }
  void RunFor(Duration time) {
    const Clock& clock = world_.runtime().clock();
    const SteadyTime end = clock.SteadyNow() + time;
    const auto dies_now = [this] {
      ++steps_;
      return !died_ && death_step_ && steps_ >= *death_step_;
    };
    if (world_.sim().RunUntil(dies_now, time)) ChangeLeader();
    const Duration left = end - clock.SteadyNow();
    if (left > Duration::zero()) world_.sim().RunUntil(dies_now, left);
  }
  void ChangeLeader() {
    died_ = true;
    world_.Stop();
    world_.store().consensus().Follow(commits_pending_);
    world_.sim().Settle();
    world_.store().consensus().Lead();
    world_.sim().Settle();
    StartComponents(world_);
  }

  const std::optional<std::uint64_t> death_step_;
  const bool commits_pending_;
  fakes::World world_;
  std::uint64_t steps_ = 0;
  bool died_ = false;
  std::map<std::string, int> started_;
  std::unique_ptr<Loop> loop_;
  std::unique_ptr<Subscription> subscription_;
};

TEST(LeaderStepsSimulationTest, TheOutcomeIsTheSameWheneverTheLeaderDies) {
  ServicesScenario baseline;
  baseline.Play();
  const std::string outcome = baseline.Outcome();
  std::printf("%s%llu steps\n", outcome.c_str(), static_cast<unsigned long long>(baseline.steps()));
  EXPECT_NE(outcome.find("import.4/new/1 started 3\n"), std::string::npos);

  const Seeds seeds(60, 3000);
  int deaths = 0;
  for (std::uint64_t seed = seeds.first; seed < seeds.first + seeds.count; ++seed) {
    // Spread the steps over the scenario, and never use the same step twice.
    const std::uint64_t step = 1 + seed * 7919 % baseline.steps();
    ServicesScenario again(step, seed % 2 == 0);
    again.Play();
    EXPECT_EQ(again.Outcome(), outcome) << "the leader died at step " << step << ", seed " << seed;
    deaths += again.died() ? 1 : 0;
    if (HasFailure()) break;
  }
  EXPECT_GT(deaths, 0);
}

}  // namespace
}  // namespace swarm::test
