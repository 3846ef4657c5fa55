// What a viewer must not see of a task's error.
#pragma once

#include <string>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::access {

// Engines and templates quote a variable or a volume's options when they fail. Returns the error
// with each such NAME=VALUE of the task as NAME=<hidden>.
std::string ErrorWithoutValues(const std::string& error,
                               const ::docker::swarmkit::v1::TaskSpec& spec);

}  // namespace swarm::access
