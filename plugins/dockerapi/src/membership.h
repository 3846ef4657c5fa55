// `docker swarm init`, `join`, `leave` and `unlock`, and what clients hear on a node that does not
// manage.
#pragma once

#include <memory>

#include "server.h"
#include "swarm/membership.h"

namespace swarm::dockerapi {

// False: the request is about something else.
bool ChangeMembership(Membership& membership, const std::shared_ptr<Exchange>& exchange);

// Takes the node out of its cluster, and answers once that is done.
void LeaveCluster(Membership& membership, std::shared_ptr<Exchange> exchange);

Answer AnswerWithoutManager(const Membership::Now& now, const Request& request);

}  // namespace swarm::dockerapi
