#pragma once

namespace swarm::base {

// The name of the store's only cluster object. Docker's managers look it up by this name too.
inline constexpr char kClusterName[] = "default";

}  // namespace swarm::base
