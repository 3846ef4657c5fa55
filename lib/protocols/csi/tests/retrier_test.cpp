#include "csi/retrier.h"

#include <gmock/gmock.h>

#include <vector>

#include "swarm/simulation.h"

namespace swarm::csi {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

class RetrierTest : public testing::Test {
 protected:
  RetrierTest()
      : loop_(machine_.runtime().NewLoop("test", LoopKind::kShared)),
        retrier_(std::make_unique<Retrier>(*loop_, [this](const std::string& key, auto done) {
          begun_.push_back(key);
          if (hold_) {
            held_.push_back(std::move(done));
          } else {
            done(outcome_);
          }
        })) {}
  ~RetrierTest() override {
    retrier_.reset();
    sim_.Settle();
    loop_->Stop();
  }

  Simulation sim_{3};
  Machine& machine_ = sim_.AddMachine("m");
  std::unique_ptr<Loop> loop_;
  std::vector<std::string> begun_;
  std::vector<Retrier::Done> held_;
  bool hold_ = false;
  Status outcome_;
  std::unique_ptr<Retrier> retrier_;
};

TEST_F(RetrierTest, FailuresWaitLongerAndLonger) {
  EXPECT_EQ(RetryDelay(1), 200ms);
  EXPECT_EQ(RetryDelay(2), 400ms);
  EXPECT_EQ(RetryDelay(37), 10min);
  EXPECT_EQ(RetryDelay(4'000'000'000U), 10min);
  outcome_ = {Code::kUnavailable, "gone"};
  retrier_->Wake("a");
  sim_.RunFor(1s);
  EXPECT_EQ(begun_.size(), 3U) << "at 0, 200 and 600 ms";
  retrier_->Wake("a");
  sim_.Settle();
  EXPECT_EQ(begun_.size(), 4U) << "Wake retries at once";
  sim_.RunFor(250ms);
  EXPECT_EQ(begun_.size(), 5U) << "Wake resets the backoff";
  outcome_ = {};
  sim_.RunFor(1h);
  EXPECT_EQ(begun_.size(), 6U);
}

TEST_F(RetrierTest, RunsOneJobAtATimeForEachObject) {
  hold_ = true;
  retrier_->Wake("a");
  retrier_->Wake("a");
  retrier_->Wake("b");
  sim_.Settle();
  EXPECT_THAT(begun_, ElementsAre("a", "b"));
  retrier_->Wake("a");
  retrier_->Wake("a");
  sim_.Settle();
  EXPECT_EQ(begun_.size(), 2U);
  held_[0]({});
  sim_.Settle();
  EXPECT_THAT(begun_, ElementsAre("a", "b", "a")) << "a Wake during the work repeats it once";
}

TEST_F(RetrierTest, ForgetStopsRetries) {
  outcome_ = {Code::kUnavailable, "gone"};
  retrier_->Wake("a");
  sim_.Settle();
  retrier_->Forget("a");
  sim_.RunFor(1h);
  EXPECT_EQ(begun_.size(), 1U);
  hold_ = true;
  retrier_->Wake("b");
  sim_.Settle();
  retrier_->Forget("b");
  held_[0](outcome_);
  sim_.RunFor(1h);
  EXPECT_THAT(begun_, ElementsAre("a", "b"));
}

TEST_F(RetrierTest, LimitsConcurrentJobs) {
  hold_ = true;
  for (int i = 0; i < 100; ++i) retrier_->Wake(std::to_string(i));
  sim_.Settle();
  EXPECT_EQ(begun_.size(), 16U);
  hold_ = false;
  held_[0]({});
  sim_.Settle();
  EXPECT_EQ(begun_.size(), 100U);
}

TEST_F(RetrierTest, ALateResultAfterDestructionIsIgnored) {
  hold_ = true;
  retrier_->Wake("a");
  sim_.Settle();
  retrier_.reset();
  held_[0]({Code::kCancelled, "late"});
  sim_.RunFor(1h);
  EXPECT_EQ(begun_.size(), 1U);
}

TEST_F(RetrierTest, APluginThatHangsHoldsUpNoOther) {
  hold_ = true;
  for (int i = 0; i < 100; ++i) retrier_->Wake(std::to_string(i), "hangs");
  retrier_->Wake("other", "works");
  sim_.Settle();
  EXPECT_EQ(begun_.size(), 17U);
  EXPECT_THAT(begun_, testing::Contains("other"));
}

}  // namespace
}  // namespace swarm::csi
