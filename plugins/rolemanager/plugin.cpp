// The role manager's descriptor.
#include "swarm/plugin.h"

#include "plugin_watch.h"
#include "role_manager.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"

namespace {

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  SWARM_ASSIGN_OR_RETURN(auto* consensus, host.Require<swarm::Consensus>(swarm::kConsensusRole));
  return swarm::MakeComponent(
      host, {"rolemanager", {swarm::Table::kNode}}, [consensus](swarm::ComponentContext& context) {
        return std::make_unique<swarm::rolemanager::RoleManager>(context, *consensus);
      });
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreatePluginWatch(swarm::InstanceContext& host) {
  return swarm::MakeComponent(host, {"plugin-watch", {swarm::Table::kNode}},
                              [](swarm::ComponentContext& context) {
                                return std::make_unique<swarm::rolemanager::PluginWatch>(context);
                              });
}

constexpr swarm::UnitDescriptor kUnits[] = {
    // The certificate authority writes the first manager's object.
    {"component/1", swarm::Scope::kLeader, "store/1,consensus/1", "ca", &Create},
    {"component/1", swarm::Scope::kLeader, "store/1", "", &CreatePluginWatch},
};

}  // namespace

SWARM_PLUGIN(rolemanager) = {
    SWARM_PLUGIN_HEADER,
    "rolemanager",
    swarm::kSdkVersion,
    "Promotes and demotes nodes, and removes them from the group of managers",
    swarm::Maturity::kStable,
    nullptr,
    0,
    kUnits,
    std::size(kUnits)};
