#include "swarm/bind.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "swarm/simulation.h"
#include "swarm/status.h"

namespace swarm {
namespace {

using namespace std::chrono_literals;

class BindTest : public testing::Test {
 protected:
  Simulation simulation_{1};
  Runtime& runtime_ = simulation_.AddMachine("m").runtime();
  std::shared_ptr<Loop> loop_ = runtime_.NewLoop("home", LoopKind::kShared);
  std::shared_ptr<int> owner_ = std::make_shared<int>(7);
  std::vector<std::string> heard_;
};

TEST_F(BindTest, RunsWhileTheOwnerExists) {
  auto bound =
      Bind(std::weak_ptr(owner_), [&](const std::string& text) { heard_.push_back(text); });
  bound("first");
  bound("second");
  owner_.reset();
  bound("third");
  EXPECT_EQ(heard_, (std::vector<std::string>{"first", "second"}));
}

TEST_F(BindTest, KeepsTheOwnerUntilTheFunctionHasReturned) {
  const std::weak_ptr<int> weak = owner_;
  auto bound = Bind(weak, [&] {
    owner_.reset();
    EXPECT_FALSE(weak.expired());
  });
  bound();
  EXPECT_TRUE(weak.expired());
}

TEST_F(BindTest, PostsEachCallToTheLoop) {
  Function<void(const Status&)> bound =
      Bind(loop_, std::weak_ptr(owner_), [this, name = std::string("m")](const Status& status) {
        EXPECT_TRUE(loop_->InLoop());
        heard_.push_back(name + " " + status.message());
      });
  bound(Status(Code::kNotFound, "one"));
  bound(Status(Code::kNotFound, "two"));
  EXPECT_TRUE(heard_.empty()) << "the function must not run inside the call";
  simulation_.Settle();
  EXPECT_EQ(heard_, (std::vector<std::string>{"m one", "m two"}));
}

TEST_F(BindTest, AcceptsMoveOnlyFunctionsAndArguments) {
  auto bound = Bind(loop_, std::weak_ptr(owner_),
                    [done = Function<void(int)>([this](int value) {
                       heard_.push_back(std::to_string(value));
                     })](std::unique_ptr<int> value) mutable { done(*value); });
  bound(std::make_unique<int>(3));
  simulation_.Settle();
  EXPECT_EQ(heard_, (std::vector<std::string>{"3"}));
}

TEST_F(BindTest, DoesNothingOnceTheOwnerIsGone) {
  auto bound = Bind(loop_, std::weak_ptr(owner_), [this] { heard_.push_back("late"); });
  bound();
  owner_.reset();  // even a call that is already posted does not run
  bound();
  simulation_.Settle();
  EXPECT_TRUE(heard_.empty());
}

TEST_F(BindTest, DoesNothingOnceTheLoopHasStoppedOrIsGone) {
  auto bound = Bind(loop_, std::weak_ptr(owner_), [this] { heard_.push_back("late"); });
  loop_->Stop();
  bound();
  loop_.reset();
  bound();
  simulation_.Settle();
  EXPECT_TRUE(heard_.empty());
}

// The callable may be held by another thread. If it kept the owner alive, the owner could be
// destroyed on that thread.
TEST_F(BindTest, DoesNotHoldTheOwner) {
  auto bound = Bind(loop_, std::weak_ptr(owner_), [] {});
  bound();
  EXPECT_EQ(owner_.use_count(), 1);
}

}  // namespace
}  // namespace swarm
