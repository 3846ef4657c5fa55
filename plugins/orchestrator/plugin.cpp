// The orchestrator's descriptor.
#include "swarm/plugin.h"
#include "orchestrator.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"

namespace {

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  return swarm::MakeComponent(
      host,
      {"orchestrator",
       {swarm::Table::kCluster, swarm::Table::kNode, swarm::Table::kService, swarm::Table::kTask}},
      [author = swarm::audit::Author(host, "orchestrator")](swarm::ComponentContext& context) {
        return std::make_unique<swarm::orchestrator::Orchestrator>(
            context, author, swarm::service_data::FindCatalog(context.host()));
      });
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "allocator,scheduler", &Create},
};

}  // namespace

SWARM_PLUGIN(orchestrator) = {SWARM_PLUGIN_HEADER,
                              "orchestrator",
                              swarm::kSdkVersion,
                              "Creates, restarts and updates the tasks of services",
                              swarm::Maturity::kStable,
                              nullptr,
                              0,
                              kUnits,
                              std::size(kUnits)};
