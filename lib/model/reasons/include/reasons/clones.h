// A clone is a second machine with the identity of an existing node. The dispatcher refuses it.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

namespace swarm::reasons {

// The agent of a refused clone reports this as the ID of its last session, even after a restart. So
// the dispatcher recognises the clone even while the original machine is disconnected.
inline constexpr std::string_view kRefusedCloneSession = "refused-clone";

}  // namespace swarm::reasons
