// Names of the interfaces in the switch (the network namespace that carries the tasks' traffic, see
// switch.h). The kernel allows 15 characters, so longer ids are hashed; the whole id is the
// interface's alias, which `ip link` shows.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>

namespace swarm::network_overlay {

inline constexpr const char* kGateway = "gateway";  // the bridge for tasks' outbound traffic
inline constexpr const char* kUplink = "uplink";    // the switch's end of the uplink
// The name prefix of an overlay network's bridge.
inline constexpr const char* kBridge = "n-";
inline constexpr const char* kTunnel = "vx";
// The name prefix of a task's port on the bridge that is its gateway.
inline constexpr const char* kTaskPort = "g-";
// The name prefix of a task's port on a network's bridge.
inline constexpr const char* kNetworkPort = "t-";

// Computes the FNV-1a hash.
inline std::uint64_t HashOf(std::string_view text) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return hash;
}

// Returns ten hexadecimal digits of the ID's hash.
inline std::string ShortId(std::string_view id) {
  char text[17];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(HashOf(id)));
  return std::string(text, 10);
}

inline std::string BridgeName(std::string_view network) { return kBridge + ShortId(network); }
inline std::string TunnelName(std::uint32_t id) { return kTunnel + std::to_string(id); }
inline std::string TaskPortName(std::string_view task) { return kTaskPort + ShortId(task); }
inline std::string NetworkPortName(std::string_view task, std::size_t number) {
  return kNetworkPort + ShortId(task) + "-" + std::to_string(number);
}

}  // namespace swarm::network_overlay
