// The least role that each route needs. The rpc table then decides about the objects.
#pragma once

#include <optional>

#include "api.h"
#include "kit/caller.h"

namespace swarm::dockerapi {

// Returns nothing for a route without a rule, which only admins may use.
std::optional<access::Role> LeastRoleFor(const Route& route);

// PermissionDenied if the caller's role is too low. `route` is null if none fits the request.
Status CheckRight(const access::Caller& caller, const Request& request, const Route* route);

}  // namespace swarm::dockerapi
