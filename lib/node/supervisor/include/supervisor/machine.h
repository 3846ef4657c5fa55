// Describes this machine's name, platform and resources.
#pragma once

#include <cstdint>
#include <string>

#include "swarm/executor.h"

namespace swarm::supervisor {

std::string MachineName();

// Sets the hostname, the platform and the resources. An argument that is empty or 0 is replaced by
// the machine's value.
pb::NodeDescription DescribeMachine(const std::string& hostname, std::int64_t cpus,
                                    std::int64_t memory);

}  // namespace swarm::supervisor
