#include "usage_window.h"

#include <gtest/gtest.h>

#include "decision.h"

namespace swarm::autoscaler {
namespace {

using namespace std::chrono_literals;

TEST(UsageWindowTest, AveragesOverTheWindow) {
  UsageWindow window;
  const auto add = [&window](Duration time, double cpu_seconds, double memory) {
    window.Add({{"t", SteadyTime(time), cpu_seconds, memory}}, 1min);
  };
  const auto average = [&window](Resource resource) {
    const Answer answer = window.Average(resource, {});
    return answer.samples.empty() ? -1 : answer.samples[0].value;
  };
  add(0s, 100, 10);
  add(0s, 100, 10);
  EXPECT_EQ(average(Resource::kCpu), -1) << "a rate takes two samples";
  EXPECT_EQ(average(Resource::kMemory), 10);
  add(30s, 130, 20);
  add(60s, 130, 30);
  EXPECT_EQ(average(Resource::kCpu), 0.5);
  EXPECT_EQ(average(Resource::kMemory), 20);
  add(90s, 130, 40);
  EXPECT_EQ(average(Resource::kCpu), 0);
  add(120s, 1, 40);
  EXPECT_EQ(average(Resource::kCpu), -1) << "the CPU counter was reset";
  window.Add({}, 1min);
  EXPECT_EQ(average(Resource::kMemory), -1) << "the task is not measured any more";
}

// This happens while an update replaces the only task.
TEST(UsageWindowTest, MissingNodeReportsGiveAnErrorThatDoesNotMentionPrometheus) {
  UsageWindow window;
  window.Add({{"stopping", SteadyTime(), 1, 10}}, 1min);
  const Metric metric{"memory", "", 1, true, Resource::kMemory, true};
  EXPECT_EQ(
      RecommendationOf(metric, window.Average(metric.resource, {}), {}, 0.1).status().message(),
      "memory: no running task of the service is measured yet; `swarmctl stats` shows which are");
}

}  // namespace
}  // namespace swarm::autoscaler
