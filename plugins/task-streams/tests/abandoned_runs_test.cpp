// Tests how long the job of `swarmctl run` outlasts its client.
#include "abandoned_runs.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>

#include "fakes/world.h"

namespace swarm::task_streams {
namespace {

class AbandonedRunsTest : public testing::Test {
 protected:
  AbandonedRunsTest() {
    world_.AddService("run", 1, [](pb::Service& service) {
      pb::ServiceSpec& spec = *service.mutable_spec();
      spec.mutable_replicated_job();
      (*spec.mutable_annotations()->mutable_labels())["swarm.run-of"] = "web";
    });
    world_.AddTask("task", "run");
    world_.SetState("task", pb::PENDING);
    world_.Start({"runs", {Table::kService}}, [](ComponentContext& context) {
      return std::make_unique<AbandonedRuns>(context);
    });
  }

  bool ExistsAfter(int seconds) {
    world_.sim().RunFor(std::chrono::seconds(seconds));
    return world_.Service("run") != nullptr;
  }

  fakes::World world_;
};

TEST_F(AbandonedRunsTest, ARunWaitsAMinuteForANode) {
  EXPECT_TRUE(ExistsAfter(59));
  EXPECT_FALSE(ExistsAfter(11));
}

TEST_F(AbandonedRunsTest, ARunThatIsRejectedLateStaysUntilItsClientHasReadWhy) {
  ASSERT_TRUE(ExistsAfter(19));
  world_.SetState("task", pb::REJECTED);
  EXPECT_TRUE(ExistsAfter(10));
  EXPECT_FALSE(ExistsAfter(6));
}

}  // namespace
}  // namespace swarm::task_streams
