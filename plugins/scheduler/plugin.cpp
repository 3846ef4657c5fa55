// The scheduler's descriptor.
#include "swarm/plugin.h"
#include "scheduler.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"
#include "swarm/metrics.h"
#include "swarm/provides.h"

namespace {

using swarm::SettingDescriptor;
using swarm::SettingType;

constexpr SettingDescriptor kSettings[] = {
    {.key = "strategy",
     .type = SettingType::kString,
     .default_value = "spread",
     .help = "How a node is chosen. spread: the node with the fewest tasks of the service, then "
             "with the fewest tasks. binpack: the node with the largest share reserved. random: "
             "any. Plugins can provide others."},
    {.key = "debounce",
     .type = SettingType::kDuration,
     .default_value = "0s",
     .help = "How long to collect changes before tasks are placed. 0: place them once the changes "
             "that have already arrived are read.",
     .minimum = 0,
     .maximum = 1'000'000'000},
};

template <class Role>
std::vector<Role*> AllOf(swarm::InstanceContext& host) {
  std::vector<Role*> out;
  for (void* provider : host.FindAll(Role::kRole)) out.push_back(static_cast<Role*>(provider));
  return out;
}

swarm::Status CheckStrategy(swarm::InstanceContext& host) {
  return swarm::scheduler::Rankings(AllOf<swarm::PlacementRanking>(host))
      .Find(host.settings().GetString("strategy"))
      .status();
}

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  SWARM_RETURN_IF_ERROR(CheckStrategy(host));
  const swarm::scheduler::SchedulerOptions options{
      .debounce = host.settings().GetDuration("debounce"),
      .strategy = host.settings().GetString("strategy"),
      .rankings = AllOf<swarm::PlacementRanking>(host),
      .filters = AllOf<swarm::PlacementFilter>(host),
      .affinity = host.Find<swarm::constraint::PlacementAffinity>(),
      .node_id = host.node().node_id,
      .round_times = swarm::FindMetrics(host).GetHistogram(
          {"swarm_scheduler_round_seconds", "Time spent finding nodes for pending tasks"})};
  return swarm::MakeComponent(
      host,
      {"scheduler",
       {swarm::Table::kCluster, swarm::Table::kNode, swarm::Table::kService, swarm::Table::kTask,
        swarm::Table::kVolume, swarm::Table::kResource}},
      [options](swarm::ComponentContext& context) {
        return std::make_unique<swarm::scheduler::Scheduler>(context, options);
      });
}

// Refuses a strategy that does not exist when the manager starts, not only once it leads.
class StrategyCheck final : public swarm::Provides<void> {
 public:
  explicit StrategyCheck(swarm::InstanceContext& host) : host_(host) {}
  static swarm::Result<std::unique_ptr<StrategyCheck>> Create(swarm::InstanceContext& host) {
    return std::make_unique<StrategyCheck>(host);
  }
  void Start(swarm::Function<void(swarm::Status)> done) noexcept override {
    done(CheckStrategy(host_));
  }
  void Stop(swarm::Function<void()> done) noexcept override { done(); }

 private:
  swarm::InstanceContext& host_;
};

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "allocator,local-volumes", &Create},
    swarm::UnitOf<StrategyCheck>(swarm::Scope::kManager),
};

}  // namespace

SWARM_PLUGIN(scheduler) = {
    SWARM_PLUGIN_HEADER,      "scheduler", swarm::kSdkVersion,   "Assigns each task to a node",
    swarm::Maturity::kStable, kSettings,   std::size(kSettings), kUnits,
    std::size(kUnits)};
