// The leader's metrics of usage and of the services' health.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "reports.h"
#include "swarm/metrics.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "task_counts/monitor.h"

namespace swarm::usage {

// Threading: one user at a time.
class UsageMetrics {
 public:
  // `named` is the maximum number of services, and of nodes, that get their own time series.
  UsageMetrics(Metrics& metrics, std::size_t named);

  void OnCommit(const Commit& commit);
  void OnVerdicts(const task_counts::Changes& changes);
  void OnNotices(const swarmd::v1::ListVolumeNoticesResponse& notices);
  void Publish(const View& view, const Reports& reports);

 private:
  // A gauge is published only while it is held. Publish releases the gauges that it does not set,
  // so an unknown figure disappears from the metrics.
  using Gauges = std::map<std::pair<std::string, std::string>, std::shared_ptr<Gauge>>;

  void Set(MetricName name, double value);
  task_counts::State StateOf(const std::string& service_id) const;
  void PublishTotals(const Reports& reports);
  void PublishConditions(const View& view, const Reports& reports);
  void PublishNamed(const View& view, const Reports& reports);

  Metrics& metrics_;
  const std::size_t max_named_;
  // The number of missing tasks, by service ID. A service that lacks no task has no entry.
  std::unordered_map<std::string, std::uint64_t> missing_;
  std::unordered_map<std::string, task_counts::Verdict> verdicts_;
  std::unordered_map<std::string, std::vector<swarmd::v1::VolumeNotice>> notices_;
  const std::shared_ptr<Counter> failures_;
  Gauges gauges_;
  Gauges previous_;  // the previous gauges, while Publish runs
};

}  // namespace swarm::usage
