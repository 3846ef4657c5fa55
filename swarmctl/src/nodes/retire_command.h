// swarmctl node retire: takes a machine out of its cluster for good.
#pragma once

#include "cli/command.h"

namespace swarm::ctl {

Command NodeRetireCommand();

}  // namespace swarm::ctl
