// swarmctl web: the link to a manager's web view.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command WebCommand();

}  // namespace swarm::ctl
