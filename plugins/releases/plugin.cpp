// The descriptor of `releases`.
#include "swarm/plugin.h"

#include <iterator>

#include "authors.h"
#include "records.h"
#include "release_service.h"
#include "removed_services.h"
#include "slow_releases.h"
#include "swarm/fingerprint.h"
#include "swarm/problems.h"
#include "variable_service.h"

namespace swarm::releases {
namespace {

constexpr SettingDescriptor kSettings[] = {
    {"keep", SettingType::kInteger, "10", "How many releases of each stack are kept.", 3, 50},
};

Result<std::unique_ptr<Instance>> CreateService(InstanceContext& host) {
  SWARM_ASSIGN_OR_RETURN(Store * store, host.Require<Store>());
  Authors* authors = nullptr;
  for (void* admission : host.FindAll(Admission::kRole)) {
    if (auto* own = dynamic_cast<Authors*>(static_cast<Admission*>(admission))) authors = own;
  }
  return MakeComponent(
      host, {"releases", {Table::kService, Table::kTask, Table::kNode, Table::kResource}},
      [&host, monitor = task_counts::FindMonitor(host, *store),
       authors](ComponentContext& context) {
        return std::make_unique<ReleaseService>(context, host, monitor, authors);
      });
}

Result<std::unique_ptr<Instance>> CreateProblemCheck(InstanceContext& /*host*/) {
  return DeclareProblems(kReleases.Unreadable(), kVersions.Unreadable(), kRollouts.Unreadable(),
                         kVariables.Unreadable(), kRemovedServices.Unreadable(), &FindSlowReleases);
}

constexpr UnitDescriptor kUnits[] = {
    {"component/1", Scope::kLeader, "store/1", "", &CreateService},
    UnitOf<Authors>(Scope::kNode),
    {ProblemCheck::kRole, Scope::kNode, "", "", &CreateProblemCheck},
};

}  // namespace
}  // namespace swarm::releases

SWARM_PLUGIN(releases) = {
    SWARM_PLUGIN_HEADER,
    "releases",
    swarm::kSdkVersion,
    "Runs the releases of stacks, and keeps them for their history and for rollbacks",
    swarm::Maturity::kAlpha,
    swarm::releases::kSettings,
    std::size(swarm::releases::kSettings),
    swarm::releases::kUnits,
    std::size(swarm::releases::kUnits)};
