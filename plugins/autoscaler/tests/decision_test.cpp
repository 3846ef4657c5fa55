#include "decision.h"

#include <gtest/gtest.h>

#include <limits>

namespace swarm::autoscaler {
namespace {

using namespace std::chrono_literals;

const Metric kQueue{"label x", "query", 10, false};
const Metric kCpu{"label cpu", "query", 0.5, true};
constexpr double kTolerance = 0.1;

Result<Recommendation> RecommendedFor(double load, std::uint64_t replicas) {
  return RecommendationOf(kQueue, {{{"", load}}, {}}, {replicas, {}}, kTolerance);
}

TEST(RecommendationTest, IsTheLoadDividedByTheTarget) {
  EXPECT_EQ(RecommendedFor(100, 3)->replicas, 10u);
  EXPECT_EQ(RecommendedFor(101, 3)->replicas, 11u);
  EXPECT_EQ(RecommendedFor(0, 3)->replicas, 0u);
  EXPECT_EQ(RecommendedFor(1e300, 3)->replicas, 1'000'000'000u);
}

TEST(RecommendationTest, ToleratesSmallDifferences) {
  EXPECT_EQ(RecommendedFor(109, 10)->replicas, 10u);
  EXPECT_EQ(RecommendedFor(91, 10)->replicas, 10u);
  EXPECT_EQ(RecommendedFor(111, 10)->replicas, 12u);
  EXPECT_EQ(RecommendedFor(89, 10)->replicas, 9u);
}

TEST(RecommendationTest, RejectsInvalidMissingOrMultipleSamples) {
  EXPECT_FALSE(RecommendedFor(std::numeric_limits<double>::quiet_NaN(), 1).ok());
  EXPECT_FALSE(RecommendedFor(std::numeric_limits<double>::infinity(), 1).ok());
  EXPECT_FALSE(RecommendedFor(-1, 1).ok());
  const auto none = RecommendationOf(kQueue, {}, {1, {}}, kTolerance);
  EXPECT_EQ(none.status().message(),
            "label x: Prometheus has no recent samples; check that the query finds something");
  EXPECT_NE(RecommendationOf(kCpu, {}, {1, {}}, kTolerance).status().message().find("run cAdvisor"),
            std::string::npos);
  const auto many = RecommendationOf(kQueue, {{{"", 1}, {"", 2}}, {}}, {1, {}}, kTolerance);
  EXPECT_EQ(many.status().message(),
            "label x: the query gives 2 numbers instead of one; put it into sum()");
}

TEST(RecommendationTest, CountsOnlyTasksThatRun) {
  const Answer answer{{{"a", 0.9}, {"b", 0.9}, {"stopped", 50}, {"", 50}}, {}};
  auto all = RecommendationOf(kCpu, answer, {2, {"a", "b"}}, kTolerance);
  EXPECT_EQ(all->replicas, 4u);
  EXPECT_TRUE(all->complete);
  EXPECT_FALSE(RecommendationOf(kCpu, answer, {3, {"a", "b", "new"}}, kTolerance)->complete);
  EXPECT_FALSE(RecommendationOf(kCpu, answer, {3, {"a", "b"}}, kTolerance)->complete)
      << "the third task is still starting";
  EXPECT_FALSE(RecommendationOf(kCpu, answer, {2, {"a", "b"}, false}, kTolerance)->complete)
      << "the tasks have not run for the whole window";
  EXPECT_FALSE(RecommendationOf(kCpu, answer, {1, {"c"}}, kTolerance).ok());
}

class RecommendationHistoryTest : public testing::Test {
 protected:
  // Advances the time, decides, and applies the decision to the service.
  std::uint64_t After(Duration time, std::uint64_t recommendation, bool complete = true) {
    now_ += time;
    replicas_ = history_.Decide(scaling_, {replicas_, {}}, {recommendation, complete}, now_);
    return replicas_;
  }

  const Scaling scaling_{2, 10, 5min, {}};
  RecommendationHistory history_;
  SteadyTime now_{1h};
  std::uint64_t replicas_ = 4;
};

TEST_F(RecommendationHistoryTest, IncreasesAtOnceWithinTheLimits) {
  EXPECT_EQ(After(0s, 6), 6u);
  EXPECT_EQ(After(15s, 60), 10u);
}

TEST_F(RecommendationHistoryTest, WaitsAfterAnIncrease) {
  EXPECT_EQ(After(0s, 6), 6u);
  history_.NoteIncrease(now_ + 1min);
  EXPECT_EQ(After(30s, 8), 6u);
  EXPECT_EQ(After(30s, 8), 8u);
}

TEST_F(RecommendationHistoryTest, DecreasesToTheHighestRecommendationOfTheCooldown) {
  EXPECT_EQ(After(0s, 1), 4u);
  EXPECT_EQ(After(2min, 3), 4u);
  EXPECT_EQ(After(2min, 1), 4u);
  EXPECT_EQ(After(1min, 1), 3u);
  EXPECT_EQ(After(3min, 0), 2u) << "not below the minimum";
}

TEST_F(RecommendationHistoryTest, IncompleteSamplesPreventADecrease) {
  for (int i = 0; i < 20; ++i) EXPECT_EQ(After(30s, 1, i % 8 != 7), 4u);
  EXPECT_EQ(After(30s, 6, false), 6u) << "incomplete samples still allow an increase";
}

}  // namespace
}  // namespace swarm::autoscaler
