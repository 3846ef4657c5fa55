#include "coroutines/async.h"

#include <gtest/gtest.h>

#include <future>
#include <stdexcept>
#include <thread>
#include <vector>

#include "runtime/production.h"

namespace swarm {
namespace {

class AsyncTest : public testing::Test {
 protected:
  ~AsyncTest() override { scope_.loop()->Stop(); }

  void OnLoop(Function<void()> fn) {
    const auto done = std::make_shared<std::promise<void>>();
    const auto ran = done->get_future();
    scope_.loop()->Post([&fn, done] {
      fn();
      done->set_value();
    });
    ran.wait();
  }

  const std::unique_ptr<Runtime> runtime_ = MakeRuntime({.threads = 1});
  AsyncScope scope_{runtime_->NewLoop("test", LoopKind::kShared), Logger()};
};

Async<int> Double(int value) {
  if (value < 0) throw std::invalid_argument("negative");
  co_return 2 * value;
}

// The use count of `alive` shows when the coroutine's variables are destroyed.
Async<Status> Deliver(Future<int> input, std::shared_ptr<int> alive, std::promise<int>* out) {
  const int value = co_await input;
  try {
    *alive = co_await Double(value);
  } catch (const std::invalid_argument&) {
    *alive = -1;
  }
  out->set_value(*alive);
  co_return Status::Ok();
}

Async<int> Echo(Future<int> input, std::shared_ptr<int> alive) {
  *alive = co_await input;
  co_return *alive;
}

Async<Status> CountTo(int count, std::promise<int>* out) {
  int sum = 0;
  for (int i = 0; i < count; ++i) {
    const int two = co_await Double(1);
    sum += two / 2;
  }
  out->set_value(sum);
  co_return Status::Ok();
}

TEST_F(AsyncTest, ACallbackOfAnotherThreadResumesOnceAndExceptionsReachTheCaller) {
  for (const int value : {21, -5}) {
    std::promise<int> result;
    Future<int> input;
    const auto callback = input.Callback();
    OnLoop([&] { scope_.Spawn(Deliver(std::move(input), std::make_shared<int>(), &result)); });
    std::thread([&] {
      callback(value);
      callback(0);
    }).join();
    EXPECT_EQ(result.get_future().get(), value < 0 ? -1 : 42);
    OnLoop([] {});
  }
}

TEST_F(AsyncTest, CloseEndsSuspendedCoroutinesAndLaterCallbacksDoNothing) {
  std::promise<int> result;
  Future<int> input;
  const auto callback = input.Callback();
  const auto alive = std::make_shared<int>(7);
  OnLoop([&] { scope_.Spawn(Deliver(std::move(input), alive, &result)); });
  EXPECT_EQ(alive.use_count(), 2);
  OnLoop([&] {
    callback(1);
    scope_.Close();
  });
  EXPECT_EQ(alive.use_count(), 1);
  OnLoop([] {});
  EXPECT_EQ(*alive, 7);
}

TEST_F(AsyncTest, SpawnPassesTheResultToItsCallback) {
  std::promise<int> result;
  Future<int> input;
  const auto callback = input.Callback();
  OnLoop([&] {
    scope_.Spawn(Echo(std::move(input), std::make_shared<int>()),
                 [&result](int value) { result.set_value(value); });
  });
  callback(3);
  EXPECT_EQ(result.get_future().get(), 3);
  OnLoop([] {});
}

TEST_F(AsyncTest, ASlotFinishesOnlyTheCoroutineThatWasNeitherReplacedNorCancelled) {
  AsyncSlot slot(scope_);
  std::vector<int> results;
  const auto alive = std::make_shared<int>();
  // The coroutine's value arrives at once, but the loop resumes the coroutine only later.
  const auto run = [&](int value) {
    Future<int> input;
    const auto callback = input.Callback();
    slot.Run(Echo(std::move(input), alive), [&results](int got) { results.push_back(got); });
    callback(value);
  };
  OnLoop([&] {
    run(1);
    slot.Cancel();
    EXPECT_FALSE(slot.busy());
    EXPECT_EQ(alive.use_count(), 1);
    run(2);
    run(3);
    EXPECT_TRUE(slot.busy());
    EXPECT_EQ(alive.use_count(), 2);
  });
  OnLoop([&] { EXPECT_FALSE(slot.busy()); });
  EXPECT_EQ(results, std::vector{3});
}

TEST_F(AsyncTest, CallsThatNeverSuspendDoNotGrowTheStack) {
  std::promise<int> result;
  OnLoop([&] { scope_.Spawn(CountTo(500'000, &result)); });
  EXPECT_EQ(result.get_future().get(), 500'000);
}

}  // namespace
}  // namespace swarm
