#include "workers.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

#include "runtime/production.h"
#include "support/process.h"

namespace swarm::images {
namespace {

// In the image store, a group is a registry, and its jobs are the pulls from that registry.
TEST(WorkersTest, AGroupThatHangsLeavesThreadsForOthers) {
  const auto runtime = MakeRuntime();
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future().share();
  std::atomic<int> begun = 0;
  std::atomic<bool> other = false;
  Workers workers(*runtime, "test", 3, 2);
  for (int i = 0; i < 5; ++i) {
    workers.Run(
        [&begun, released] {
          ++begun;
          released.wait();
        },
        "silent");
  }
  workers.Run([&other] { other = true; }, "other");
  EXPECT_TRUE(swarm::test::Eventually([&] { return other && begun >= 2; }));
  EXPECT_EQ(begun, 2);
  release.set_value();
  EXPECT_TRUE(swarm::test::Eventually([&] { return begun == 5; }));
}

}  // namespace
}  // namespace swarm::images
