#include "service/small_service_priority.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "fakes/world.h"
#include "service/size.h"

namespace swarm::services {
namespace {

using namespace std::chrono_literals;

class SmallServicePriorityTest : public testing::Test {
 protected:
  void SetUp() override {
    auto [view, subscription] = world_.store().ReadAndWatch(
        {}, *loop_,
        [this](const CommitPtr& commit) { priority_.OnCommit(*commit, *world_.view()); });
    subscription_ = std::move(subscription);
  }

  void FillCluster() {
    world_.AddTask("first", "other");
    world_.Write([first = world_.GetTask("first")](Transaction& tx) {
      for (std::size_t i = 1; i < SmallServicePriority::kLeastTasks; ++i) {
        auto task = std::make_shared<Task>(*first);
        task->id = std::to_string(i);
        SWARM_RETURN_IF_ERROR(tx.CreateTask(std::move(task)));
      }
      return Status::Ok();
    });
  }

  fakes::World world_;
  std::unique_ptr<Loop> loop_ = world_.runtime().NewLoop("test", LoopKind::kShared);
  bool paused_ = false;
  SmallServicePriority priority_{*loop_, [this] { return world_.runtime().clock().SteadyNow(); },
                                 [this](bool paused) { paused_ = paused; }};
  std::unique_ptr<Subscription> subscription_;
};

TEST_F(SmallServicePriorityTest, OnlyASmallServiceInALargeClusterBeginsAPause) {
  world_.AddService("early", 1);
  EXPECT_FALSE(paused_);
  FillCluster();
  world_.AddService("empty", 0);
  world_.AddService("large", kLargeService);
  world_.AddTask("delayed", "early", [](Task& task) { task.desired_state = pb::READY; });
  EXPECT_FALSE(paused_);
  world_.AddTask("added", "early");
  EXPECT_TRUE(paused_);
}

TEST_F(SmallServicePriorityTest, ThePauseEndsOnceEachServiceIsReportedStuckOrRemoved) {
  FillCluster();
  for (const char* id : {"reported", "stuck", "removed"}) {
    world_.AddService(id, 1);
    world_.AddTask(id, id);
  }
  world_.EditTask("stuck", [](Task& task) { task.status.err = "no suitable node"; });
  world_.RemoveService("removed");
  world_.SetState("reported", pb::ASSIGNED);
  EXPECT_TRUE(paused_);
  world_.SetState("reported", pb::PREPARING);
  EXPECT_FALSE(paused_);
}

TEST_F(SmallServicePriorityTest, APauseTakesASecondAtMost) {
  FillCluster();
  world_.sim().RunFor(1h);
  world_.AddService("first", 1);
  world_.sim().RunFor(990ms);
  world_.AddService("second", 1);
  EXPECT_TRUE(paused_);
  world_.sim().RunFor(20ms);
  EXPECT_FALSE(paused_);
}

TEST_F(SmallServicePriorityTest, PausesTakeAThirdOfTheTimeAtMost) {
  FillCluster();
  Duration paused{};
  for (int i = 0; i < 20; ++i) {
    world_.AddService("s" + std::to_string(i), 1);
    for (int step = 0; step < 500; ++step) {
      if (paused_) paused += 1ms;
      world_.sim().RunFor(1ms);
    }
  }
  // The first second was saved up.
  EXPECT_LE(paused, 1s + 9s / 3);
  EXPECT_GT(paused, 3500ms);
}

}  // namespace
}  // namespace swarm::services
