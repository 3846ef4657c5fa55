// Factories of the plugin's instances.
#pragma once

#include <memory>

#include "access/authenticator.h"
#include "swarm/plugin.h"

namespace swarm::access {

// Provides the Authenticator, in the scope kNode, so that plugins of that scope, such as dockerapi,
// can use it.
Result<std::unique_ptr<Instance>> CreateForNode(InstanceContext& context);
// Attaches the store to the Authenticator, guards the RPC table and serves swarmd.v1.Grants, in the
// scope kManager.
Result<std::unique_ptr<Instance>> CreateForManager(InstanceContext& context);
// Provides admission/1: holds deployers to their limits on the leader.
Result<std::unique_ptr<Instance>> CreateAdmission(InstanceContext& context);

}  // namespace swarm::access
