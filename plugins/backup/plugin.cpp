#include <iterator>

#include "backups.h"
#include "restore.h"
#include "swarm/fingerprint.h"

namespace {

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::backup::Backups>(swarm::Scope::kManager, "store/1,consensus/1"),
    swarm::UnitOf<swarm::backup::Restoring>(swarm::Scope::kNode),
};

}  // namespace

SWARM_PLUGIN(backup) = {SWARM_PLUGIN_HEADER,
                        "backup",
                        swarm::kSdkVersion,
                        "Copies a running cluster, and restores such a copy",
                        swarm::Maturity::kStable,
                        nullptr,
                        0,
                        kUnits,
                        std::size(kUnits)};
