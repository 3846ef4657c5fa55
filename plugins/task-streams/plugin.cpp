#include <iterator>

#include "abandoned_runs.h"
#include "broker_unit.h"
#include "swarm/fingerprint.h"

namespace {

swarm::Result<std::unique_ptr<swarm::Instance>> CreateAbandonedRuns(swarm::InstanceContext& host) {
  return swarm::MakeComponent(
      host, {"abandoned-runs", {swarm::Table::kService}}, [](swarm::ComponentContext& context) {
        return std::make_unique<swarm::task_streams::AbandonedRuns>(context);
      });
}

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::task_streams::BrokerUnit>(swarm::Scope::kManager, "store/1,consensus/1"),
    {"component/1", swarm::Scope::kLeader, "store/1", "", &CreateAbandonedRuns},
};

}  // namespace

SWARM_PLUGIN(task_streams) = {SWARM_PLUGIN_HEADER,
                              "task-streams",
                              swarm::kSdkVersion,
                              "Connects clients to the commands, files and ports of tasks",
                              swarm::Maturity::kStable,
                              swarm::task_streams::kSettings,
                              std::size(swarm::task_streams::kSettings),
                              kUnits,
                              std::size(kUnits)};
