#include "kit/reconciler.h"

#include <gmock/gmock.h>

#include "fakes/world.h"

namespace swarm::kit {
namespace {

using namespace std::chrono_literals;

class ReconcilerTest : public testing::Test {
 protected:
  ~ReconcilerTest() override { context_.loop().Stop(); }
  // Runs the simulation for this time, and returns the keys that were reconciled.
  std::string CalledIn(Duration time) {
    world_.sim().RunFor(time);
    return std::exchange(called_, "");
  }
  void End(const std::string& key, const Reconciled& outcome = {}) {
    pending_calls_.extract(key).mapped()(outcome);
  }

  fakes::World world_;
  ComponentContext context_{world_.context(), world_.store(), nullptr, "test"};
  std::string called_;
  std::map<std::string, Reconciler::Done> pending_calls_;
  Reconciler reconciler_{
      context_, {"test", {10s, 30s}, 2}, [this](const std::string& key, Reconciler::Done done) {
        called_ += key;
        EXPECT_TRUE(pending_calls_.emplace(key, std::move(done)).second);
      }};
};

TEST_F(ReconcilerTest, MergesChangesAndLosesNone) {
  reconciler_.EnqueueAll({"a", "b", "a", "c"});
  EXPECT_EQ(CalledIn(1s), "ab");
  reconciler_.EnqueueAll({"a", "a"});
  End("b");
  EXPECT_EQ(CalledIn(1s), "c");
  End("a");
  EXPECT_EQ(CalledIn(1s), "a");
  End("a");
  EXPECT_EQ(CalledIn(1h), "");
}

TEST_F(ReconcilerTest, BacksOffUntilItSucceeds) {
  reconciler_.Enqueue("a");
  for (const Duration delay : {10s, 20s, 30s, 30s}) {
    ASSERT_EQ(CalledIn(2s), "a");
    reconciler_.Enqueue("a");
    End("a", Status(Code::kUnavailable, "no"));
    EXPECT_EQ(CalledIn(delay - 1s), "");
  }
  ASSERT_EQ(CalledIn(2s), "a");
  End("a", Reconciled::AgainAfter(1h));
  EXPECT_EQ(CalledIn(59min), "");
  ASSERT_EQ(CalledIn(2min), "a");
  End("a", Status(Code::kUnavailable, "no"));
  EXPECT_EQ(CalledIn(11s), "a");
}

}  // namespace
}  // namespace swarm::kit
