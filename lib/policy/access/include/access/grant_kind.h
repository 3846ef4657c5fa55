// Where grants are in the store.
#pragma once

namespace swarm::access {

// The kind of the Resources that hold grants. Their payload is a swarmd.v1.Grant.
inline constexpr char kGrantKind[] = "swarm-grant";

}  // namespace swarm::access
