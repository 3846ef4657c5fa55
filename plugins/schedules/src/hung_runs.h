// Reports a job whose run keeps later ones from starting.
#pragma once

#include <string>

#include "swarm/problems.h"

namespace swarm::schedules {

CheckFn HungRuns(std::string default_zone);

}  // namespace swarm::schedules
