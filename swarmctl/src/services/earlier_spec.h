// What rollbacks of services and of stacks do with a specification that the leader has kept.
#pragma once

#include "cli/command.h"
#include "registry/logins.h"

namespace swarm::ctl {

// Returns `kept` with what a rollback does not undo: the login, the count of restarts, and the
// autoscaler's number of replicas. `stored` is null if the service has been removed.
Result<pb::ServiceSpec> EarlierSpec(Invocation& run, Logins& logins, const pb::ServiceSpec& kept,
                                    const pb::Service* stored);

// An error if a network, secret or config that `spec` has, and `stored` has not, is gone. `stored`
// may be null.
Status CheckStillExist(Client& client, const pb::ServiceSpec& spec, const pb::Service* stored);

}  // namespace swarm::ctl
