// Under Compose, a port at 127.0.0.1 and Docker's socket mean the machine on which the project was
// started. Only the client knows that machine, and which services have no `deploy`.
#pragma once

#include "cli/command.h"
#include "convert/stack.h"

namespace swarm::ctl {

// Tells the leader by the label swarm.machine. Stored services keep what they have.
Status LabelMachine(Invocation& run, const pb::ListServicesResponse& stored, convert::Stack* stack);

}  // namespace swarm::ctl
