// The checks of requests from callers who are limited to stacks.
#pragma once

#include "lookups.h"

namespace swarm::access {

// Returns why the request is refused. It may narrow the request instead, and may run several times.
using RequestCheck = Status (*)(Lookups& lookups, Payload* request);

// Checks a further message of a stream whose first message was checked.
using LaterCheck = Status (*)(Payload* message);

// Returns the check for a method whose .proto options set `own_checks`. Returns null if the request
// type names no object of a stack.
RequestCheck CheckFor(const google::protobuf::Descriptor& request);
LaterCheck LaterCheckFor(const google::protobuf::Descriptor& request);

Status CheckOwnStack(const Lookups& lookups, const std::string& stack);

// Returns PermissionDenied unless the deployer has the permission `exec`.
Status CheckMayEnter(const Viewpoint& from);

}  // namespace swarm::access
