// Long batches hold up neither updates nor each other.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "fakes/memory_consensus.h"
#include "store_impl.h"
#include "swarm/simulation.h"

namespace swarm::store {
namespace {

constexpr int kChangesOfAPart = 200;

class TurnsTest : public testing::Test {
 protected:
  TurnsTest() {
    consensus_.Lead();
    sim_.Settle();
    writer_ = store_.CurrentWriter().value();
  }
  ~TurnsTest() override {
    consensus_.Stop();
    store_.Stop();
  }

  // Counts a step. The one with the number `update_at_` asks for an update.
  void Step() {
    if (++steps_ != update_at_) return;
    writer_->Update(
        [this](Transaction&) {
          steps_before_update_ = steps_ - update_at_;
          return Status::Ok();
        },
        [](const Result<Index>&) {});
  }

  Simulation sim_{1};
  Machine& machine_ = sim_.AddMachine("m");
  fakes::MemoryConsensus consensus_{machine_.runtime()};
  StoreImpl store_{machine_.runtime(), consensus_, Logger()};
  WriterPtr writer_;
  int steps_ = 0;
  int update_at_ = 0;
  int steps_before_update_ = -1;
};

TEST_F(TurnsTest, AnUpdateDoesNotWaitForAPartOfEveryBatch) {
  constexpr int kBatches = 30;
  update_at_ = 4 * kBatches * kChangesOfAPart;
  int finished = 0;
  for (int i = 0; i < kBatches; ++i) {
    writer_->Batch(
        [this, left = 6 * kChangesOfAPart](Transaction& tx) mutable -> Result<bool> {
          Step();
          auto task = std::make_shared<Task>();
          task->id = std::to_string(steps_);
          SWARM_RETURN_IF_ERROR(tx.CreateTask(std::move(task)));
          return --left > 0;
        },
        [&finished](const Result<Index>& outcome) { finished += outcome.ok() ? 1 : 0; });
  }
  sim_.Settle();
  EXPECT_EQ(finished, kBatches);
  EXPECT_GE(steps_before_update_, 0);
  EXPECT_LE(steps_before_update_, 3 * kChangesOfAPart);
}

TEST_F(TurnsTest, StepsThatChangeNothingLetAnUpdateIn) {
  update_at_ = 1;
  Status outcome(Code::kDeadlineExceeded, "no answer");
  writer_->Batch(
      [this](Transaction&) -> Result<bool> {
        Step();
        return steps_ < 100'000;
      },
      [&outcome](const Result<Index>& end) { outcome = end.status(); });
  sim_.Settle();
  EXPECT_EQ(outcome, Status::Ok());
  EXPECT_GE(steps_before_update_, 0);
  EXPECT_LT(steps_before_update_, 10'000);
}

}  // namespace
}  // namespace swarm::store
