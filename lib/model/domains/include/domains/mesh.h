// The former name of mesh::MeshPortsOf, which only the agent still uses.
#pragma once

#include "mesh/ports.h"

namespace swarm::domains {

using mesh::MeshPortsOf;

}  // namespace swarm::domains
