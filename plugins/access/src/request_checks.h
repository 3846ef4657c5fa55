// The checks of requests from callers who are limited to stacks.
#pragma once

#include "lookups.h"

namespace swarm::access {

// Returns why the request is refused. It may narrow the request instead, and may run several times.
using RequestCheck = Status (*)(Lookups& lookups, Payload* request);

// It exists for the requests that rules.cpp names.
template <class Request>
Status WithinStacks(Lookups& lookups, Payload* request);

Status CheckOwnStack(const Lookups& lookups, const std::string& stack);

// The first piece of an archive names the image, and has been checked. No later one may.
Status CheckLaterPiece(Payload* piece);

// PermissionDenied unless the deployer has the permission `exec`.
Status CheckMayEnter(const Viewpoint& from);

}  // namespace swarm::access
