// The allocator's descriptor.
#include "swarm/plugin.h"
#include "allocator.h"
#include "attachments.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"

namespace {

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  return swarm::MakeComponent(host,
                              {"allocator",
                               {swarm::Table::kCluster, swarm::Table::kNetwork, swarm::Table::kNode,
                                swarm::Table::kService, swarm::Table::kTask}},
                              [](swarm::ComponentContext& context) {
                                return std::make_unique<swarm::allocator::Allocator>(context);
                              });
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "", &Create},
    {"component/1", swarm::Scope::kLeader, "store/1", "", &swarm::allocator::Attachments::Create},
};

}  // namespace

SWARM_PLUGIN(allocator) = {SWARM_PLUGIN_HEADER,
                           "allocator",
                           swarm::kSdkVersion,
                           "Assigns addresses and ports to networks, services, tasks and nodes",
                           swarm::Maturity::kStable,
                           nullptr,
                           0,
                           kUnits,
                           std::size(kUnits)};
