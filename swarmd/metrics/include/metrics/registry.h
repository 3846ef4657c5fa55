// Holds a node's metrics, and writes them in Prometheus' text format.
#pragma once

#include <prometheus/metric_family.h>

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "swarm/log.h"
#include "swarm/metrics.h"

namespace swarm::metrics {

using Families = std::vector<prometheus::MetricFamily>;

// Threading: [any].
class Registry final : public Metrics {
 public:
  explicit Registry(Logger logger);

  bool shown() const noexcept override { return true; }
  std::shared_ptr<Counter> GetCounter(MetricName name) noexcept override;
  std::shared_ptr<Gauge> GetGauge(MetricName name) noexcept override;
  std::shared_ptr<Histogram> GetHistogram(MetricName name,
                                          std::vector<double> bounds) noexcept override;

  // Adds a source of metrics that is read at each scrape. Call it before the first call of Text.
  void AddSource(std::function<void(Families&)> source);
  std::string Text() const;

 private:
  using Labels = std::vector<std::pair<std::string, std::string>>;
  using MetricPtr =
      std::variant<std::shared_ptr<Counter>, std::weak_ptr<Gauge>, std::shared_ptr<Histogram>>;
  struct Family {
    std::string help;
    std::map<Labels, MetricPtr> series;
  };

  // Returns the existing metric, or creates it with `make`.
  template <class Kept, class Make>
  auto Get(MetricName name, const Make& make);

  const Logger logger_;
  mutable std::mutex mutex_;
  std::map<std::string, Family> families_;  // guarded by mutex_
  std::vector<std::function<void(Families&)>> sources_;
};

// Adds this process's CPU time, memory and open files, under the names that Prometheus' client
// libraries use.
void AddProcessNumbers(Families& families);

// Returns a family with a single value and no labels.
prometheus::MetricFamily OneNumber(std::string name, std::string help, prometheus::MetricType type,
                                   double value);

}  // namespace swarm::metrics
