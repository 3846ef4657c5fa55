// swarmctl volume owner, and swarmctl image owner.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command VolumeOwnerCommand();
Command ImageOwnerCommand();

}  // namespace swarm::ctl
