#include "dispatcher.h"
#include "options.h"
#include "swarm/fingerprint.h"

namespace {

// The plugin ca migrates the store, which must happen before any agent gets a task.
constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::dispatcher::Dispatcher>(swarm::Scope::kLeader, "store/1,consensus/1",
                                                 "ca,logbroker"),
};

}  // namespace

SWARM_PLUGIN(dispatcher) = {SWARM_PLUGIN_HEADER,
                            "dispatcher",
                            swarm::kSdkVersion,
                            "Sends agents their tasks and records the states that they report",
                            swarm::Maturity::kStable,
                            swarm::dispatcher::kSettings,
                            swarm::dispatcher::kSettingCount,
                            kUnits,
                            1};
