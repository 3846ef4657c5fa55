#include "swarm/plugin.h"

#include <iterator>

#include "leader_routes.h"
#include "swarm/fingerprint.h"

namespace {

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::proxy_raft::LeaderRoutes>(swarm::Scope::kManager, "consensus/1"),
};

}  // namespace

SWARM_PLUGIN(proxy_raft) = {SWARM_PLUGIN_HEADER,
                            "proxy-raft",
                            swarm::kSdkVersion,
                            "Sends calls to the leader that the managers have elected",
                            swarm::Maturity::kStable,
                            nullptr,
                            0,
                            kUnits,
                            std::size(kUnits)};
