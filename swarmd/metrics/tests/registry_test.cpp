#include "metrics/registry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

namespace swarm::metrics {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(RegistryTest, ExportsCountersGaugesAndHistograms) {
  Registry registry{Logger()};
  registry.GetCounter({"mails_total", "Mails that were sent", {{"to", "a\"b"}}})->Add(3);
  const auto gauge = registry.GetGauge({"boxes", "Boxes"});
  gauge->Set(2.5);
  const auto times = registry.GetHistogram({"delivery_seconds", "Time to deliver"}, {0.1, 1});
  times->Observe(std::chrono::milliseconds(100));
  times->Observe(std::chrono::milliseconds(500));
  times->Observe(7.0);
  const std::string text = registry.Text();
  EXPECT_THAT(text, HasSubstr("# HELP mails_total Mails that were sent\n"
                              "# TYPE mails_total counter\n"
                              "mails_total{to=\"a\\\"b\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("# TYPE boxes gauge\nboxes 2.5\n"));
  EXPECT_THAT(text, HasSubstr("delivery_seconds_count 3\n"));
  EXPECT_THAT(text, HasSubstr("delivery_seconds_bucket{le=\"0.1\"} 1\n"
                              "delivery_seconds_bucket{le=\"1\"} 2\n"
                              "delivery_seconds_bucket{le=\"+Inf\"} 3\n"));
}

TEST(RegistryTest, TheSameNameAndLabelsGiveTheSameMetric) {
  Registry registry{Logger()};
  registry.GetCounter({"a_total", "A", {{"x", "1"}, {"y", "2"}}})->Add();
  registry.GetCounter({"a_total", "A", {{"y", "2"}, {"x", "1"}}})->Add();
  EXPECT_THAT(registry.Text(), HasSubstr("a_total{x=\"1\",y=\"2\"} 2\n"));
}

TEST(RegistryTest, AGaugeIsExportedOnlyWhileItIsHeld) {
  Registry registry{Logger()};
  auto gauge = registry.GetGauge({"tasks", "Tasks"});
  gauge->Set(4);
  EXPECT_THAT(registry.Text(), HasSubstr("tasks 4\n"));
  gauge.reset();
  EXPECT_THAT(registry.Text(), Not(HasSubstr("tasks")));
  gauge = registry.GetGauge({"tasks", "Tasks"});
  EXPECT_THAT(registry.Text(), HasSubstr("tasks 0\n"));
}

// A single bad name would make Prometheus refuse the whole page.
TEST(RegistryTest, BadNamesAreNotShown) {
  Registry registry{Logger()};
  registry.GetCounter({"with space", "A"})->Add();
  registry.GetCounter({"bad_label_total", "A", {{"a-b", "1"}}})->Add();
  registry.GetCounter({"bad_value_total", "A", {{"a", "caf\xe9"}}})->Add();
  registry.GetCounter({"good_total", "A"})->Add();
  registry.GetHistogram({"good_total", "A"}, {1})->Observe(1.0);
  EXPECT_EQ(registry.Text(), "# HELP good_total A\n# TYPE good_total counter\ngood_total 1\n");
}

TEST(RegistryTest, MetricsMayChangeDuringAScrape) {
  Registry registry{Logger()};
  const auto counter = registry.GetCounter({"a_total", "A"});
  const auto times = registry.GetHistogram({"b_seconds", "B"}, TimeRanges());
  std::thread worker([&] {
    for (int i = 0; i < 10'000; ++i) {
      counter->Add();
      times->Observe(0.001 * i);
    }
  });
  for (int i = 0; i < 20; ++i) registry.Text();
  worker.join();
  EXPECT_THAT(registry.Text(), HasSubstr("a_total 10000\n"));
  EXPECT_THAT(registry.Text(), HasSubstr("b_seconds_count 10000\n"));
}

TEST(ProcessTest, ReportsTheMetricsOfThisProcess) {
  Families families;
  AddProcessNumbers(families);
  std::map<std::string, double> values;
  for (const auto& family : families) values[family.name] = family.metric.at(0).gauge.value;
  EXPECT_GT(values["process_resident_memory_bytes"], 100e3);
  EXPECT_GE(values["process_threads"], 1);
  EXPECT_GE(values["process_open_fds"], 3);
  EXPECT_GT(values["process_start_time_seconds"], 1e9);
}

}  // namespace
}  // namespace swarm::metrics
