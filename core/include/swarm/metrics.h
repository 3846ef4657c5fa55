// Numbers that operators watch. A node shows them on its page /metrics in Prometheus' format.
//
//   Mailer::Mailer(InstanceContext& context)
//       : sent_(FindMetrics(context).GetCounter({"mailer_mails_total", "Mails that were sent"})) {}
//   ...
//   sent_->Add();
//
// Changing a number takes an atomic operation or two, no lock and no memory, so it may stand in the
// busiest code. Plugins can always do it: if nobody looks, the numbers go nowhere.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "swarm/export.h"
#include "swarm/plugin.h"
#include "swarm/runtime.h"

namespace swarm {

// What only rises. Threading: [any], as the others.
class Counter {
 public:
  void Add(std::uint64_t by = 1) noexcept { value_.fetch_add(by, std::memory_order_relaxed); }
  std::uint64_t value() const noexcept { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::uint64_t> value_{0};
};

// What rises and falls.
class Gauge {
 public:
  void Set(double value) noexcept { value_.store(value, std::memory_order_relaxed); }
  void Add(double by) noexcept { value_.fetch_add(by, std::memory_order_relaxed); }
  double value() const noexcept { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<double> value_{0};
};

// How often values lay in each of several ranges, and their sum.
class Histogram {
 public:
  // `bounds`: the largest value of each range but the last, which has none; rising.
  explicit Histogram(std::vector<double> bounds)
      : bounds_(std::move(bounds)), counts_(bounds_.size() + 1) {}

  void Observe(double value) noexcept {
    const auto range = std::lower_bound(bounds_.begin(), bounds_.end(), value);
    counts_[static_cast<std::size_t>(range - bounds_.begin())].Add();
    sum_.Add(value);
  }
  // In seconds.
  void Observe(Duration time) noexcept { Observe(std::chrono::duration<double>(time).count()); }

  const std::vector<double>& bounds() const noexcept { return bounds_; }
  // How many values lay in range number `range`, from 0 to bounds().size().
  std::uint64_t count(std::size_t range) const noexcept { return counts_[range].value(); }
  double sum() const noexcept { return sum_.value(); }

 private:
  const std::vector<double> bounds_;
  std::vector<Counter> counts_;
  Gauge sum_;
};

// Ranges for times in seconds, from a tenth of a millisecond to ten seconds.
inline std::vector<double> TimeRanges() {
  return {0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025,
          0.05,   0.1,     0.25,   0.5,   1,      2.5,   5,    10};
}

struct MetricName {
  // As Prometheus asks for it: base units, and "_total" at the end of a counter's name, such as
  // "mailer_mails_total" or "mailer_delivery_seconds".
  std::string name;
  std::string help;  // a phrase without a full stop
  // Each with few different values: every combination is a number of its own.
  std::vector<std::pair<std::string, std::string>> labels = {};
};

// Whoever asks again for a name with the same labels gets the same number, also after a restart of
// the plugin. Counters and histograms stay; a gauge is shown as long as somebody has it. A name
// that Prometheus does not accept, or that stands for another kind, is logged and not shown.
// Threading: [any].
//
// This class itself shows nothing.
class SWARM_EXPORT Metrics {
 public:
  virtual ~Metrics();
  // Whether anybody can look. If not, work that only serves numbers can be left out.
  virtual bool shown() const noexcept;
  virtual std::shared_ptr<Counter> GetCounter(MetricName name) noexcept;
  virtual std::shared_ptr<Gauge> GetGauge(MetricName name) noexcept;
  virtual std::shared_ptr<Histogram> GetHistogram(
      MetricName name, std::vector<double> bounds = TimeRanges()) noexcept;
};

// Where numbers go that nobody looks at.
SWARM_EXPORT Metrics& NoMetrics() noexcept;

// An optional second interface of an InstanceContext (dynamic_cast).
inline Metrics& FindMetrics(InstanceContext& context) noexcept {
  auto* found = dynamic_cast<Metrics*>(&context);
  return found != nullptr ? *found : NoMetrics();
}

}  // namespace swarm
