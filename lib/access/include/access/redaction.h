// What a viewer must not see of a service.
#pragma once

#include "swarmkit/v1/specs.pb.h"

namespace swarm::access {

// Stands for each value that was taken out.
inline constexpr char kHidden[] = "<hidden>";

// Takes out the registry login, the values of variables, and the values of the options of log and
// volume drivers, which often hold passwords. Names, commands and labels stay.
void HideValues(::docker::swarmkit::v1::TaskSpec* spec);
void HideValues(::docker::swarmkit::v1::Driver* driver);

}  // namespace swarm::access
