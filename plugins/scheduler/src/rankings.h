// The rankings that need no plugin.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "patience.h"
#include "swarm/placement.h"

namespace swarm::scheduler {

// Prefers the nodes with the fewest tasks.
class Spread final : public PlacementRanking {
 public:
  std::string_view name() const noexcept override { return "spread"; }
  double CostOf(const NodeFacts& node) noexcept override { return node.task_count(); }
};

// Prefers the nodes with the largest reserved share, and among those the nodes with the most tasks.
// The other nodes stay empty for large tasks, or can be switched off.
class BinPack final : public PlacementRanking {
 public:
  std::string_view name() const noexcept override { return "binpack"; }
  double CostOf(const NodeFacts& node) noexcept override;
  bool SpreadsServices() const noexcept override { return false; }
};

// Treats all nodes as equal, so the choice is random.
class AtRandom final : public PlacementRanking {
 public:
  std::string_view name() const noexcept override { return "random"; }
  double CostOf(const NodeFacts&) noexcept override { return 0; }
  bool SpreadsServices() const noexcept override { return false; }
};

class Rankings {
 public:
  // `others` are the rankings that plugins provide. They must outlive this object.
  explicit Rankings(const std::vector<PlacementRanking*>& others);
  Rankings(const Rankings&) = delete;
  Rankings& operator=(const Rankings&) = delete;
  // Fails with InvalidArgument if no ranking has this name.
  Result<PlacementRanking*> Find(const std::string& name);
  PlacementRanking& standard() { return spread_; }

 private:
  Spread spread_;
  BinPack binpack_;
  AtRandom random_;
  std::vector<PlacementRanking*> all_;
};

// Wraps the ranking in use, and measures how long it takes.
class Strategy final : public PlacementRanking {
 public:
  Strategy(PlacementRanking& ranking, Stopwatch now)
      : ranking_(&ranking), patience_(StopwatchFor(ranking, std::move(now))) {}

  std::string_view name() const noexcept override { return ranking_->name(); }
  double CostOf(const NodeFacts& node) noexcept override {
    return patience_.Time([&] { return ranking_->CostOf(node); });
  }
  bool SpreadsServices() const noexcept override { return ranking_->SpreadsServices(); }

  bool IsTooSlow() const { return patience_.IsExhausted(); }
  void ReplaceBy(PlacementRanking& ranking) {
    ranking_ = &ranking;
    patience_.Renew();
  }

 private:
  PlacementRanking* ranking_;
  Patience patience_;
};

}  // namespace swarm::scheduler
