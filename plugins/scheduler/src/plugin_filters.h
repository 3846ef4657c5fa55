// The placement filters that plugins provide, and their answers. A filter that fails or takes too
// long keeps only those tasks waiting that need it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "patience.h"
#include "swarm/log.h"
#include "swarm/placement.h"

namespace swarm::scheduler {

// One filter, and which of its functions take too long to be called for now.
struct PluginFilter {
  PlacementFilter* filter;
  Patience with_questions;  // JudgeFor
  Patience with_answers;    // Judge
  bool skips_questions = false;
  bool skips_answers = false;
};

// What one filter says about equal tasks.
class PluginJudge {
 public:
  PluginJudge(PluginFilter& source, std::unique_ptr<NodeJudge> judge, std::string failure,
              const Logger& logger)
      : source_(source), judge_(std::move(judge)), failure_(std::move(failure)), logger_(logger) {}

  Fit Judge(const NodeFacts& node);
  // Why that many nodes are refused.
  std::string Explain(int nodes) const;
  // It refused nodes without an answer of the filter, so it is worth asking again.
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
  // Of the filters that have something to say about such tasks. A filter that takes too long to
  // tell counts as one of them.
  PluginJudges JudgesFor(const Task& task);
  // Whether a filter has failed or been paused since the last call of Resume.
  bool AnyInTrouble() const;
  void Resume();
  // Each round of placing tasks may take its time.
  void BeginRound();

 private:
  const Logger logger_;
  std::vector<std::unique_ptr<PluginFilter>> filters_;
  bool failed_ = false;
};

}  // namespace swarm::scheduler
