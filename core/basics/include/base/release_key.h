// The metadata with which a node names its version of swarmd when it asks for a certificate.
#pragma once

#include <string_view>

namespace swarm::base {

// Docker Engines do not send it. Managers forward it to the leader.
inline constexpr std::string_view kReleaseKey = "swarm-release";

}  // namespace swarm::base
