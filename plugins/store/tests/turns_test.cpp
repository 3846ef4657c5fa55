// Long batches hold up neither updates nor each other. A batch is committed in *parts*, each of
// which is one transaction.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "fakes/memory_consensus.h"
#include "store_impl.h"
#include "support/stalling_runtime.h"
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

  // Counts a step. Step number `update_at_` requests an update.
  void Step() {
    if (++steps_ != update_at_) return;
    writer_->Update(
        [this](Transaction&) {
          steps_before_update_ = steps_ - update_at_;
          return Status::Ok();
        },
        [](const Result<Index>&) {});
  }

  // Creates 200 objects of which each takes a millisecond. Returns the sizes of the commits.
  template <class Create>
  std::vector<std::size_t> PartsOfSlowBatch(Create create) {
    std::vector<std::size_t> sizes;
    const auto loop = runtime_.NewLoop("watcher", LoopKind::kShared);
    const auto watch =
        store_.Watch({{Table::kTask, Table::kNode}}, *loop,
                     [&sizes](const CommitPtr& commit) { sizes.push_back(commit->events.size()); });
    writer_->Batch(
        [&](Transaction& tx) -> Result<bool> {
          runtime_.stalled += std::chrono::milliseconds(1);
          SWARM_RETURN_IF_ERROR(create(tx, std::to_string(++steps_)));
          return steps_ < kChangesOfAPart;
        },
        [](const Result<Index>&) {});
    sim_.Settle();
    return sizes;
  }

  Simulation sim_{1};
  Machine& machine_ = sim_.AddMachine("m");
  fakes::MemoryConsensus consensus_{machine_.runtime()};
  test::StallingRuntime runtime_{machine_.runtime()};
  StoreImpl store_{runtime_, consensus_, Logger()};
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

TEST_F(TurnsTest, SlowStepsMakeSmallerParts) {
  const auto parts = PartsOfSlowBatch([](Transaction& tx, const std::string& id) {
    auto task = std::make_shared<Task>();
    task->id = id;
    return tx.CreateTask(std::move(task));
  });
  EXPECT_EQ(parts, (std::vector<std::size_t>{50, 50, 50, 50}));
}

TEST_F(TurnsTest, NodesStayInOnePartHoweverSlowItIs) {
  const auto parts = PartsOfSlowBatch([](Transaction& tx, const std::string& id) {
    auto node = std::make_shared<pb::Node>();
    node->set_id(id);
    return tx.Create(std::move(node));
  });
  EXPECT_EQ(parts, std::vector<std::size_t>{200});
}

}  // namespace
}  // namespace swarm::store
