// Services that are only deployed on request.
#pragma once

#include <set>
#include <string>

#include "compose/context.h"

namespace swarm::ctl::compose {

// Removes the services whose profiles are all inactive, and the optional dependencies on services
// that are not there. The profile "*" activates all.
Status ApplyProfiles(Node* services, const std::set<std::string>& active, Context* context);

}  // namespace swarm::ctl::compose
