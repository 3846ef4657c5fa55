// `docker swarm init`, `join`, `leave` and `unlock`, and what clients hear on a node that does not
// manage.
#pragma once

#include <memory>

#include "server.h"
#include "swarm/membership.h"
#include "swarm/rpc.h"

namespace swarm::dockerapi {

// False: the request is about something else.
// `node` calls this node.
bool ChangeMembership(Membership& membership, Channel& node,
                      const std::shared_ptr<Exchange>& exchange);

Answer AnswerWithoutManager(const Membership::Now& now, const Request& request);

}  // namespace swarm::dockerapi
