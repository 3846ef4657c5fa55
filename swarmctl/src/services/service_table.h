// The table of `service ls` and `stack services`.
#pragma once

#include "cli/command.h"
#include "output/listing.h"
#include "swarm/status.h"

namespace swarm::ctl {

Status ShowServices(Invocation& run, Form form, pb::ListServicesResponse found);

}  // namespace swarm::ctl
