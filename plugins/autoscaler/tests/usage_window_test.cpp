#include "usage_window.h"

#include <gtest/gtest.h>

namespace swarm::autoscaler {
namespace {

using namespace std::chrono_literals;

TEST(UsageWindowTest, AveragesOverTheWindow) {
  UsageWindow window;
  const auto add = [&window](Duration time, double cpu_seconds, double memory) {
    window.Add({{"t", SteadyTime(time), cpu_seconds, memory}}, 1min);
  };
  const auto average = [&window](Resource resource) {
    const Result<Answer> answer = window.Average(resource, {});
    return answer.ok() ? answer->samples.at(0).value : -1;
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
  EXPECT_EQ(average(Resource::kCpu), -1) << "the count has begun anew";
  window.Add({}, 1min);
  EXPECT_EQ(average(Resource::kMemory), -1) << "the task is not measured any more";
}

}  // namespace
}  // namespace swarm::autoscaler
