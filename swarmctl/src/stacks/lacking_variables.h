// A deployment never takes a value from a service only because this machine lacks a variable.
// Each service notes in a label which variables and env files gave it values.
#pragma once

#include "cli/command.h"
#include "convert/stack.h"

namespace swarm::ctl {

// Fails if one of the `deployed` services has a value from a variable or env file that is lacking
// now, unless the same checkout returns from a value of the shell to a default. A removed service
// counts while a named volume from its time exists. Otherwise it gives the services of `stack` the
// label. Call it after LabelDefiningFiles.
Status GuardVariables(Client& client, const pb::ListServicesResponse& deployed,
                      convert::Stack* stack);

}  // namespace swarm::ctl
