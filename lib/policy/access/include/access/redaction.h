// What a viewer must not see of a service.
#pragma once

#include "swarmkit/v1/specs.pb.h"

namespace swarm::access {

// Stands for each value that was taken out.
inline constexpr char kHidden[] = "<hidden>";

// Takes out what the table of secret fields names, such as the registry login and the values of
// variables and of drivers' options. Names, commands and labels stay.
void HideValues(google::protobuf::Message* spec);

}  // namespace swarm::access
