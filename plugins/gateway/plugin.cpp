// The descriptor of the plugin gateway.
#include "swarm/plugin.h"

#include <iterator>

#include "swarm/fingerprint.h"
#include "swarm/known_labels.h"

namespace swarm::gateway {
namespace {

Result<std::unique_ptr<Instance>> CreateLabels(InstanceContext&) { return DeclareLabels({}); }

constexpr UnitDescriptor kUnits[] = {
    {KnownLabels::kRole, Scope::kNode, "", "", &CreateLabels},
};

}  // namespace
}  // namespace swarm::gateway

SWARM_PLUGIN(gateway) = {SWARM_PLUGIN_HEADER,
                         "gateway",
                         swarm::kSdkVersion,
                         "Serves the domains of services with HTTPS on every node",
                         swarm::Maturity::kAlpha,
                         nullptr,
                         0,
                         swarm::gateway::kUnits,
                         std::size(swarm::gateway::kUnits)};
