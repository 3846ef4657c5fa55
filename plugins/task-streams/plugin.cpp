#include <iterator>

#include "broker_unit.h"
#include "swarm/fingerprint.h"

namespace {

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::task_streams::BrokerUnit>(swarm::Scope::kManager, "store/1,consensus/1"),
};

}  // namespace

SWARM_PLUGIN(task_streams) = {SWARM_PLUGIN_HEADER,
                              "task-streams",
                              swarm::kSdkVersion,
                              "Connects clients to the commands, files and ports of tasks",
                              swarm::Maturity::kAlpha,
                              swarm::task_streams::kSettings,
                              std::size(swarm::task_streams::kSettings),
                              kUnits,
                              std::size(kUnits)};
