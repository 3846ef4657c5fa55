// The former name of project::kNodeLabel, which only swarmctl's stacks/deploy.cpp still uses.
#pragma once

#include "project/labels.h"

namespace swarm::volumes {

inline constexpr std::string_view kProjectNodeLabel = project::kNodeLabel;

}  // namespace swarm::volumes
