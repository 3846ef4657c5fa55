// Steps of a batch that do not fit into the current log entry, or into any.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "fakes/memory_consensus.h"
#include "store_impl.h"
#include "swarm/simulation.h"
#include "swarm/store_errors.h"

namespace swarm::store {
namespace {

class LargeStepsTest : public testing::Test {
 protected:
  ~LargeStepsTest() override {
    consensus_.Stop();
    store_.Stop();
  }

  // Step i creates a node of sizes[i] bytes, and sets the status message of the first node to i.
  Status RunSteps(const std::vector<std::size_t>& sizes) {
    consensus_.Lead();
    sim_.Settle();
    std::size_t next = 0;
    std::optional<Status> outcome;
    const auto step = [&](Transaction& tx) -> Result<bool> {
      auto node = std::make_shared<pb::Node>();
      node->set_id("n" + std::to_string(next));
      node->mutable_status()->set_addr(std::string(sizes[next], 'x'));
      SWARM_RETURN_IF_ERROR(tx.Create(node));
      auto first = std::make_shared<pb::Node>(*tx.Get<pb::Node>("n0"));
      first->mutable_status()->set_message(std::to_string(next));
      SWARM_RETURN_IF_ERROR(tx.Update(first));
      return ++next < sizes.size();
    };
    store_.CurrentWriter().value()->Batch(step,
                                          [&](const Result<Index>& r) { outcome = r.status(); });
    sim_.Settle();
    return outcome.value_or(Status(Code::kDeadlineExceeded, "no answer"));
  }
  std::uint64_t VersionOfNode(const std::string& id) {
    const auto node = store_.Read()->Get<pb::Node>(id);
    return node ? node->meta().version().index() + 1 : 0;
  }

  Simulation sim_{1};
  Machine& machine_ = sim_.AddMachine("m");
  fakes::MemoryConsensus consensus_{machine_.runtime()};
  StoreImpl store_{machine_.runtime(), consensus_, Logger()};
};

TEST_F(LargeStepsTest, AStepThatDoesNotFitBeginsTheNextTransaction) {
  EXPECT_EQ(RunSteps({10, 550'000, 550'000, 550'000}), Status::Ok());
  EXPECT_EQ(VersionOfNode("n1"), VersionOfNode("n2"));
  EXPECT_GT(VersionOfNode("n3"), VersionOfNode("n2"));
  EXPECT_EQ(VersionOfNode("n0"), VersionOfNode("n3")) << "a step stays whole";
  EXPECT_EQ(store_.Read()->Get<pb::Node>("n0")->status().message(), "3");
}

TEST_F(LargeStepsTest, OnlyStepsTooLargeForAnyEntryAreLeftOut) {
  const Status outcome = RunSteps({10, kMaxEntryBytes, kMaxEntryBytes, 10, kMaxEntryBytes});
  EXPECT_TRUE(store_errors::Is(outcome, store_errors::kTooLarge)) << outcome;
  EXPECT_EQ(store_.Read()->Count(Table::kNode), 2U);
  EXPECT_EQ(store_.Read()->Get<pb::Node>("n0")->status().message(), "3");
}

}  // namespace
}  // namespace swarm::store
