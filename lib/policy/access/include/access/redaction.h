// What a viewer must not see of a service.
#pragma once

#include "swarmkit/v1/specs.pb.h"

namespace swarm::access {

// Stands for each value that was taken out.
inline constexpr char kHidden[] = "<hidden>";

// Replaces the values that the table of secret fields (fields/secret_fields.h) names, such as the
// registry login, environment variables and driver options. Names, commands and labels stay.
void HideValues(google::protobuf::Message* spec);

}  // namespace swarm::access
