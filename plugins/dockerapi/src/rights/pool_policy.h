// Asks the plugin admission-policy about what clients create through a pool of engines. Without
// that plugin or without a pool, everything is permitted.
#pragma once

#include <optional>

#include "api.h"

namespace swarm::dockerapi {

// PermissionDenied for a container, an exec instance or a local volume that no rule permits.
// Returns the request that engines get in its place, in which they can read nothing but what was
// checked, or nothing if the policy does not concern it.
Result<std::optional<Request>> CheckPoolPolicy(const Api& api, const Request& request);

// The same for a request that goes to an engine unread, such as a build.
Status CheckPoolPolicyOfHead(const Api& api, const Request& head);

}  // namespace swarm::dockerapi
