// A container's questions to 127.0.0.11 go to the node's name server. It passes unknown names back
// to the resolver that the container's engine has at that very address.
#pragma once

namespace swarm::network_overlay {

inline constexpr const char* kEngineResolver = "127.0.0.11";
// The name server marks such packets, so that the task's rules do not lead them to it again.
inline constexpr int kForwardedQuestionMark = 0x73770035;

}  // namespace swarm::network_overlay
