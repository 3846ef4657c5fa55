#include "swarm/plugin.h"

#include <iterator>

#include "agent_unit.h"
#include "node_conditions.h"
#include "options.h"
#include "own_tasks_unit.h"
#include "swarm/fingerprint.h"

namespace {

constexpr swarm::UnitDescriptor kUnits[] = {
    {"agent/1", swarm::Scope::kInstance, "", "", swarm::agent::AgentUnit::Create},
    swarm::UnitOf<swarm::agent::NodeConditions>(swarm::Scope::kNode),
    swarm::UnitOf<swarm::agent::OwnTasksUnit>(swarm::Scope::kNode),
};

}  // namespace

SWARM_PLUGIN(agent) = {SWARM_PLUGIN_HEADER,
                       "agent",
                       swarm::kSdkVersion,
                       "Runs the tasks that a manager assigns to this node",
                       swarm::Maturity::kStable,
                       swarm::agent::kSettings,
                       swarm::agent::kSettingCount,
                       kUnits,
                       std::size(kUnits)};
