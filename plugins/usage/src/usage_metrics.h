// The leader's metrics of usage and of the services' health.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "reports.h"
#include "service_health.h"
#include "swarm/metrics.h"

namespace swarm::usage {

// Threading: one user at a time.
class UsageMetrics {
 public:
  // `named`: how many services, and how many nodes, get series of their own.
  UsageMetrics(Metrics& metrics, const View& view, std::size_t named);

  void OnCommit(const Commit& commit, SteadyTime now);
  void Publish(const View& view, const Reports& reports, SteadyTime now);

 private:
  // A gauge is shown while it is held. One that a round does not set is released, so a figure that
  // is unknown is absent from the page.
  using Gauges = std::map<std::pair<std::string, std::string>, std::shared_ptr<Gauge>>;

  void Set(MetricName name, double value);
  void PublishTotals(const Reports& reports);
  void PublishConditions(const View& view, const Reports& reports);
  void PublishNamed(const View& view, const Reports& reports);

  Metrics& metrics_;
  const std::size_t named_;
  ServiceHealth health_;
  const std::shared_ptr<Counter> failures_;
  Gauges gauges_;
  Gauges previous_;  // during a round
};

}  // namespace swarm::usage
