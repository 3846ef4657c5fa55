#include "plugin_filters.h"

#include <algorithm>
#include <utility>

#include "base/plugin_faults.h"

namespace swarm::scheduler {
namespace {

// Sets `skip` if the filter is too slow. `effect` describes the consequence, for the log.
void SkipIfSlow(const PluginFilter& source, const Patience& patience, bool& skip,
                std::string_view effect, const Logger& logger) {
  if (skip || !patience.IsExhausted()) return;
  skip = true;
  logger.Warn("placement filter takes too long",
              {{"filter", std::string(source.filter->name())}, {"effect", std::string(effect)}});
}

}  // namespace

Fit PluginJudge::Judge(const NodeFacts& node) {
  if (!judge_ || source_.judge_paused) {
    is_hindered_ = true;
    return Fit::kNo;
  }
  const Fit fit = source_.judge_budget.Time([&] { return judge_->Judge(node); });
  SkipIfSlow(source_, source_.judge_budget, source_.judge_paused, "its tasks wait", logger_);
  const auto* fallible = dynamic_cast<const base::FallibleJudge*>(judge_.get());
  if (fit == Fit::kNo && fallible != nullptr) {
    failure_ = fallible->failure();
    if (!failure_.empty()) is_hindered_ = source_.judge_paused = true;
  }
  return fit;
}

std::string PluginJudge::Explain(int nodes) const {
  if (is_hindered_) {
    return std::string(source_.filter->name()) + ": " +
           (failure_.empty() ? "takes too long to answer" : failure_);
  }
  return std::string(judge_->reason()) +
         (nodes == 1 ? " on 1 node" : " on " + std::to_string(nodes) + " nodes");
}

PluginFilters::PluginFilters(const std::vector<PlacementFilter*>& filters, const Stopwatch& now,
                             Logger logger)
    : logger_(std::move(logger)) {
  for (PlacementFilter* filter : filters) {
    const Stopwatch own = StopwatchFor(*filter, now);
    filters_.push_back(
        std::make_unique<PluginFilter>(PluginFilter{filter, Patience(own), Patience(own)}));
  }
}

PluginJudges PluginFilters::JudgesFor(const Task& task) {
  PluginJudges out;
  for (const auto& source : filters_) {
    // A filter that is too slow to ask refuses all nodes: its restriction may apply to these tasks.
    if (source->judge_for_paused) {
      out.push_back(std::make_unique<PluginJudge>(*source, nullptr, "", logger_));
      continue;
    }
    auto judge = source->judge_for_budget.Time([&] { return source->filter->JudgeFor(task); });
    SkipIfSlow(*source, source->judge_for_budget, source->judge_for_paused, "all tasks wait",
               logger_);
    if (judge.ok() && !*judge) continue;
    failed_ = failed_ || !judge.ok();
    std::string error = judge.ok() ? std::string() : std::string(judge.status().message());
    out.push_back(std::make_unique<PluginJudge>(*source, judge.ok() ? *std::move(judge) : nullptr,
                                                std::move(error), logger_));
  }
  return out;
}

bool PluginFilters::AnyInTrouble() const {
  return failed_ || std::any_of(filters_.begin(), filters_.end(), [](const auto& source) {
           return source->judge_for_paused || source->judge_paused;
         });
}

void PluginFilters::Resume() {
  failed_ = false;
  for (const auto& source : filters_) source->judge_for_paused = source->judge_paused = false;
  BeginRound();
}

void PluginFilters::BeginRound() {
  for (const auto& source : filters_) {
    source->judge_for_budget.Renew();
    source->judge_budget.Renew();
  }
}

}  // namespace swarm::scheduler
