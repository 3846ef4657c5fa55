// Tests many tasks at once: a small service overtakes them, and only a few thousand are in flight
// (created but not yet assigned) at a time. Waiting is measured in the task changes that are
// written meanwhile, not in time.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "cluster.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kNodes = 100;
constexpr std::uint64_t kServices = 30;
constexpr std::uint64_t kTasks = 30'000;
constexpr std::int64_t kMaxInFlight = 3'100;
// A small service may wait for the tasks that are already in flight. Each of those needs about six
// changes to start, if it replaces another task.
constexpr std::uint64_t kMaxChangesWhileWaiting = 6 * kMaxInFlight;

class LoadTest : public testing::Test {
 protected:
  ~LoadTest() override { loop_->Stop(); }

  static bool IsInFlight(const TaskPtr& task) { return task && task->status.state < pb::ASSIGNED; }
  void OnCommit(const Commit& commit) {
    for (const Event& event : commit.events) {
      if (!event.task || event.change == Change::kRemove) continue;
      ++changes_;
      in_flight_ += (IsInFlight(event.task) ? 1 : 0) - (IsInFlight(event.old_task) ? 1 : 0);
      peak_in_flight_ = std::max(peak_in_flight_, in_flight_);
      if (event.task->status.state == pb::RUNNING) ++running_[event.task->service_id];
    }
  }
  bool Until(const std::function<bool()>& condition) {
    return cluster_.simulation().RunUntil(condition, 1h);
  }
  void Finish(std::uint64_t tasks) { (void)cluster_.SecondsUntilStarted(tasks); }

  // Adds small services one after another while `tasks` tasks of large services are being started.
  // Expects that each small service overtakes those tasks.
  void ExpectSmallServicesToPass(std::uint64_t tasks) {
    constexpr std::uint64_t kSmall = 4;
    constexpr std::uint64_t kReplicas = 3;
    const std::uint64_t all = cluster_.started() + tasks + kSmall * kReplicas;
    for (std::uint64_t i = 0; i < kSmall; ++i) {
      ASSERT_TRUE(Until([this, enough = changes_ + 2'000] { return changes_ >= enough; }));
      const std::string id = "small" + std::to_string(i);
      const std::uint64_t before = changes_;
      cluster_.AddService(id, kReplicas);
      ASSERT_TRUE(Until([&] { return running_[id] == kReplicas; }));
      EXPECT_LT(changes_ - before, kMaxChangesWhileWaiting) << id;
    }
    EXPECT_LT(cluster_.started(), all - tasks / 4)
        << "the large services were nearly done, so the test shows nothing";
    Finish(all - cluster_.started());
    EXPECT_EQ(cluster_.started(), all);
    EXPECT_LE(peak_in_flight_, kMaxInFlight);
  }
  std::map<std::string, std::uint64_t> RunningByNode() {
    std::map<std::string, std::uint64_t> out;
    (void)cluster_.store().Read()->FindTasks(By::All(), [&out](const TaskPtr& task) {
      if (task->status.state == pb::RUNNING) ++out[task->node_id];
      return true;
    });
    return out;
  }

  bench::Cluster cluster_{kNodes, kServices, "spread"};
  std::uint64_t changes_ = 0;
  std::int64_t in_flight_ = 0;
  std::int64_t peak_in_flight_ = 0;
  std::map<std::string, std::uint64_t> running_;  // by service
  std::unique_ptr<Loop> loop_ =
      cluster_.simulation().AddMachine("observer").runtime().NewLoop("observer", LoopKind::kShared);
  std::unique_ptr<Subscription> watch_ = cluster_.store().Watch(
      {{Table::kTask}}, *loop_, [this](const CommitPtr& commit) { OnCommit(*commit); });
};

TEST_F(LoadTest, SmallServicesPassTasksThatAreBeingCreated) {
  ExpectSmallServicesToPass(cluster_.Create(kTasks));
}

TEST_F(LoadTest, SmallServicesPassTasksThatAreBeingUpdated) {
  Finish(cluster_.Create(kTasks));
  ExpectSmallServicesToPass(cluster_.Update());
}

TEST_F(LoadTest, SmallServicesPassTasksOfLostNodes) {
  Finish(cluster_.Create(kTasks));
  ExpectSmallServicesToPass(cluster_.LoseNodes(kNodes / 2));
}

TEST_F(LoadTest, UnassignedTasksDelayOnlyLargeServices) {
  cluster_.StopAllButOrchestrator();
  cluster_.Create(kTasks);
  cluster_.simulation().RunFor(1s);
  const std::int64_t before = in_flight_;
  EXPECT_LE(before, kMaxInFlight);
  cluster_.AddService("small", 3);
  cluster_.simulation().Settle();
  EXPECT_EQ(in_flight_, before + 3);
  cluster_.simulation().RunFor(1min);
  EXPECT_EQ(cluster_.store().Read()->Count(Table::kTask), kTasks + 3);
}

// With so many tasks, the components read them in parts, and commits arrive in between.
TEST_F(LoadTest, ANewLeaderMissesNothingThatHappensWhileItReadsTheTasks) {
  Finish(cluster_.Create(kTasks));
  cluster_.ChangeLeader();
  // The new nodes get all replacements, provided the scheduler has counted the other nodes' tasks.
  cluster_.AddNodes(kNodes / 4);
  Finish(cluster_.LoseNodes(kNodes / 4));
  cluster_.simulation().RunFor(1min);
  EXPECT_EQ(cluster_.started(), kTasks + kTasks / 4);
  const auto running = RunningByNode();
  EXPECT_EQ(running.size(), kNodes);
  for (const auto& [node, tasks] : running) EXPECT_EQ(tasks, kTasks / kNodes) << node;
}

}  // namespace
}  // namespace swarm::test
