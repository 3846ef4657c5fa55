#include "metrics/registry.h"

#include <prometheus/check_names.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <limits>

#include "gotext/runes.h"

namespace swarm::metrics {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricType;

// Checks a metric's name and labels. One invalid name would make Prometheus refuse the whole page.
bool IsValidMetricName(const MetricName& name) {
  return prometheus::CheckMetricName(name.name) &&
         std::all_of(name.labels.begin(), name.labels.end(), [](const auto& label) {
           return prometheus::CheckLabelName(label.first) && gotext::IsUtf8(label.second);
         });
}

ClientMetric Describe(const Histogram& histogram) {
  ClientMetric out;
  std::uint64_t count = 0;
  for (std::size_t range = 0; range <= histogram.bounds().size(); ++range) {
    count += histogram.count(range);
    const bool last = range == histogram.bounds().size();
    out.histogram.bucket.push_back(
        {count, last ? std::numeric_limits<double>::infinity() : histogram.bounds()[range]});
  }
  out.histogram.sample_count = count;
  out.histogram.sample_sum = histogram.sum();
  return out;
}

}  // namespace

Registry::Registry(Logger logger) : logger_(std::move(logger)) {}

template <class Kept, class Make>
auto Registry::Get(MetricName name, const Make& make) {
  using Pointer = decltype(make());
  if (!IsValidMetricName(name)) {
    logger_.Warn("a metric is not exported: its name or label is invalid in Prometheus",
                 {{"name", name.name}});
    return make();
  }
  std::sort(name.labels.begin(), name.labels.end());
  const std::lock_guard lock(mutex_);
  Family& family = families_[name.name];
  const bool other_kind =
      std::any_of(family.series.begin(), family.series.end(),
                  [](const auto& number) { return !std::holds_alternative<Kept>(number.second); });
  if (other_kind) {
    logger_.Warn("a metric is not exported: its name is already used by a metric of another type",
                 {{"name", name.name}});
    return make();
  }
  if (family.help.empty()) family.help = std::move(name.help);
  auto [place, fresh] = family.series.try_emplace(std::move(name.labels), Kept());
  Kept& kept = std::get<Kept>(place->second);
  Pointer number;
  if constexpr (std::is_same_v<Kept, Pointer>) {
    number = kept;
  } else {
    number = kept.lock();
  }
  if (!number) kept = number = make();
  return number;
}

std::shared_ptr<Counter> Registry::GetCounter(MetricName name) noexcept {
  return Get<std::shared_ptr<Counter>>(std::move(name), [] { return std::make_shared<Counter>(); });
}

std::shared_ptr<Gauge> Registry::GetGauge(MetricName name) noexcept {
  return Get<std::weak_ptr<Gauge>>(std::move(name), [] { return std::make_shared<Gauge>(); });
}

std::shared_ptr<Histogram> Registry::GetHistogram(MetricName name,
                                                  std::vector<double> bounds) noexcept {
  return Get<std::shared_ptr<Histogram>>(std::move(name),
                                         [&bounds] { return std::make_shared<Histogram>(bounds); });
}

void Registry::AddSource(std::function<void(Families&)> source) {
  sources_.push_back(std::move(source));
}

std::string Registry::Text() const {
  Families all;
  std::unique_lock lock(mutex_);
  for (const auto& [name, family] : families_) {
    prometheus::MetricFamily out{name, family.help, MetricType::Untyped, {}};
    for (const auto& [labels, number] : family.series) {
      ClientMetric metric;
      if (const auto* counter = std::get_if<std::shared_ptr<Counter>>(&number)) {
        out.type = MetricType::Counter;
        metric.counter.value = static_cast<double>((*counter)->value());
      } else if (const auto* gauge = std::get_if<std::weak_ptr<Gauge>>(&number)) {
        const auto alive = gauge->lock();
        if (!alive) continue;
        // SwarmKit has gauges with the names of counters. Prometheus' tools complain about those
        // unless they are untyped.
        out.type = name.ends_with("_total") ? MetricType::Untyped : MetricType::Gauge;
        metric.gauge.value = metric.untyped.value = alive->value();
      } else {
        out.type = MetricType::Histogram;
        metric = Describe(*std::get<std::shared_ptr<Histogram>>(number));
      }
      for (const auto& [label, value] : labels) metric.label.push_back({label, value});
      out.metric.push_back(std::move(metric));
    }
    if (!out.metric.empty()) all.push_back(std::move(out));
  }
  lock.unlock();
  for (const auto& source : sources_) source(all);
  return prometheus::TextSerializer().Serialize(all);
}

prometheus::MetricFamily OneNumber(std::string name, std::string help, MetricType type,
                                   double value) {
  ClientMetric metric;
  metric.counter.value = metric.gauge.value = value;
  return {std::move(name), std::move(help), type, {std::move(metric)}};
}

}  // namespace swarm::metrics
