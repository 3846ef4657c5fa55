// Prepares a spec that the leader has kept for a rollback of a service or a stack.
#pragma once

#include "cli/command.h"
#include "registry/logins.h"

namespace swarm::ctl {

// Returns `kept`, but with the current values of the fields that a rollback does not undo: the
// registry login, the restart count, and the autoscaler's replica count. `stored` is null if the
// service has been removed.
Result<pb::ServiceSpec> EarlierSpec(Invocation& run, Logins& logins, const pb::ServiceSpec& kept,
                                    const pb::Service* stored);

// Checks that the networks, secrets and configs of `spec` still exist. Skips those that `stored`
// uses too. `stored` may be null.
Status CheckStillExist(Client& client, const pb::ServiceSpec& spec, const pb::Service* stored);

}  // namespace swarm::ctl
