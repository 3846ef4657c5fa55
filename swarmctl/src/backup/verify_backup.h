// swarmctl cluster backup --verify
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

// Reads the whole file as a restore does, and prints what it holds. It calls no manager.
Status VerifyBackup(Invocation& run);

}  // namespace swarm::ctl
