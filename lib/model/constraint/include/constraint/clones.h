// What dispatcher and agent say to each other if two machines have the identity of one node.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "swarm/status.h"

namespace swarm::constraint {

// The beginning of the error with which the second machine's session is refused.
inline constexpr std::string_view kCloneRefusal = "two machines have the identity of this node";
// A refused agent gives this as the ID of its last session. So it cannot take the node over while
// the other machine restarts swarmd, or looks for a new leader.
inline constexpr std::string_view kRefusedCloneSession = "refused-clone";

inline bool IsCloneRefusal(const Status& status) {
  return status.code() == Code::kAlreadyExists &&
         status.message().find(kCloneRefusal) != std::string_view::npos;
}

}  // namespace swarm::constraint
