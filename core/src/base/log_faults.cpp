#include "base/log_faults.h"

#include <algorithm>

#include "base/plugin_faults.h"

namespace swarm {
namespace {

// How long a fault from Logger::Raise must last, or a line must keep repeating, before it is
// reported. Most faults that a restart or a change of leader causes are over sooner.
constexpr auto kMinRaisedTime = std::chrono::seconds(20);
constexpr auto kMinRepeatTime = std::chrono::seconds(30);
constexpr int kMinRepeatedLines = 3;
constexpr auto kMinGapToEndSeries = std::chrono::seconds(30);
constexpr std::size_t kMaxSeries = 256;

}  // namespace

void LogFaults::Count(LoggedFault line, Time now) {
  const std::lock_guard lock(mutex_);
  DropEnded(now);
  std::pair key(line.module, line.text);
  if (series_.size() >= kMaxSeries && !series_.contains(key)) return;
  Series& series =
      series_.try_emplace(std::move(key), Series{{std::move(line), now}, now}).first->second;
  series.longest_gap = std::max(series.longest_gap, now - std::exchange(series.last, now));
  series.lines = std::min(series.lines + 1, kMinRepeatedLines);
}

RaisedFault LogFaults::Raise(LoggedFault line, Time now) {
  const auto fault = std::make_shared<const Fault>(Fault{std::move(line), now});
  const std::lock_guard lock(mutex_);
  // Thousands of objects may fail at once, so expired entries are removed only when the list would
  // have to grow.
  if (raised_.size() == raised_.capacity())
    std::erase_if(raised_, [](const auto& one) { return one.expired(); });
  raised_.push_back(fault);
  return fault;
}

// Drops each series of repeated log lines whose next line is overdue. Retries may double their
// delay each time, so a series may pause for a little more than twice its longest gap so far.
void LogFaults::DropEnded(Time now) {
  std::erase_if(series_, [now](const auto& one) {
    const Series& series = one.second;
    return now - series.last >
           std::max<Time::duration>(kMinGapToEndSeries, series.longest_gap * 9 / 4);
  });
}

std::vector<LoggedFault> LogFaults::List(Time now) {
  const std::lock_guard lock(mutex_);
  DropEnded(now);
  std::map<std::string, Fault> oldest;
  const auto add = [&oldest](const Fault& fault) {
    Fault& known = oldest.try_emplace(fault.line.module, fault).first->second;
    if (fault.began < known.began) known = fault;
  };
  for (const auto& [key, series] : series_) {
    if (series.lines >= kMinRepeatedLines && series.last - series.fault.began >= kMinRepeatTime)
      add(series.fault);
  }
  for (const auto& weak : raised_) {
    const auto fault = weak.lock();
    if (fault && (now - fault->began >= kMinRaisedTime ||
                  fault->line.module.starts_with(base::kFailedPluginModule)))
      add(*fault);
  }
  std::vector<LoggedFault> out;
  out.reserve(oldest.size());
  for (auto& [module, fault] : oldest) out.push_back(std::move(fault.line));
  return out;
}

}  // namespace swarm
