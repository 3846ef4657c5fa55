#include "rankings.h"

namespace swarm::scheduler {
namespace {

double ReservedShare(std::int64_t offered, std::int64_t free) {
  return offered > 0 ? static_cast<double>(offered - free) / static_cast<double>(offered) : 0;
}

}  // namespace

double BinPack::CostOf(const NodeFacts& node) noexcept {
  // Small enough that the task count only breaks ties between equally reserved nodes.
  constexpr double kOneTask = 1e-9;
  const pb::Resources& offered = node.node().description().resources();
  return -ReservedShare(offered.nano_cpus(), node.free_nano_cpus()) -
         ReservedShare(offered.memory_bytes(), node.free_memory_bytes()) -
         kOneTask * node.task_count();
}

Rankings::Rankings(const std::vector<PlacementRanking*>& others)
    : all_{&spread_, &binpack_, &random_} {
  all_.insert(all_.end(), others.begin(), others.end());
}

Result<PlacementRanking*> Rankings::Find(const std::string& name) {
  std::string known;
  for (PlacementRanking* ranking : all_) {
    if (ranking->name() == name) return ranking;
    known += (known.empty() ? "" : ", ") + std::string(ranking->name());
  }
  // Fall back to a ranking without a name. That is the core's wrapper around an isolated plugin
  // that has not run yet, and it may turn out to be the wanted ranking.
  for (PlacementRanking* ranking : all_) {
    if (ranking->name().empty()) return ranking;
  }
  return Status(Code::kInvalidArgument,
                "no loaded plugin provides the strategy \"" + name + "\"; there are: " + known);
}

}  // namespace swarm::scheduler
