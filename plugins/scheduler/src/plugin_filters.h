// The placement filters that plugins provide, and their answers. A filter that fails or takes too
// long delays only the tasks to which it may apply.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "patience.h"
#include "swarm/log.h"
#include "swarm/placement.h"

namespace swarm::scheduler {

// One filter, and which of its functions are too slow to be called for now.
struct PluginFilter {
  PlacementFilter* filter;
  Patience judge_for_budget;  // the time budget for calls of JudgeFor
  Patience judge_budget;      // the time budget for calls of Judge
  bool judge_for_paused = false;
  bool judge_paused = false;
};

// One filter's answers for a group of equal tasks.
class PluginJudge {
 public:
  PluginJudge(PluginFilter& source, std::unique_ptr<NodeJudge> judge, std::string failure,
              const Logger& logger)
      : source_(source), judge_(std::move(judge)), failure_(std::move(failure)), logger_(logger) {}

  Fit Judge(const NodeFacts& node);
  // Returns the text for a task's error, given that the filter has refused `nodes` nodes.
  std::string Explain(int nodes) const;
  // Whether nodes were refused for lack of an answer from the filter, so a retry is worthwhile.
  bool is_hindered() const { return is_hindered_; }

 private:
  PluginFilter& source_;
  const std::unique_ptr<NodeJudge> judge_;  // null after a failure
  std::string failure_;
  const Logger& logger_;
  bool is_hindered_ = false;
};

using PluginJudges = std::vector<std::unique_ptr<PluginJudge>>;

// Threading: [loop].
class PluginFilters {
 public:
  PluginFilters(const std::vector<PlacementFilter*>& filters, const Stopwatch& now, Logger logger);

  bool empty() const { return filters_.empty(); }
  // Returns the judges of the filters that apply to tasks like `task`. A filter that is too slow to
  // decide is assumed to apply.
  PluginJudges JudgesFor(const Task& task);
  // Whether a filter has failed or been paused since the last call of Resume.
  bool AnyInTrouble() const;
  void Resume();
  // Gives the filters a new time budget for the next round of placing tasks.
  void BeginRound();

 private:
  const Logger logger_;
  std::vector<std::unique_ptr<PluginFilter>> filters_;
  bool failed_ = false;
};

}  // namespace swarm::scheduler
