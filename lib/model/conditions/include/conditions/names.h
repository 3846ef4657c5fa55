// The conditions that a node can have: faults despite which it keeps running.
// docs/reference/monitoring.md explains them.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace swarm::conditions {

inline constexpr std::string_view kCloned = "cloned";
inline constexpr std::string_view kDiskFull = "disk-full";
inline constexpr std::string_view kDiskSlow = "disk-slow";
inline constexpr std::string_view kDiskStalled = "disk-stalled";
inline constexpr std::string_view kGatewayFailed = "gateway-failed";
// This condition stays for a minute after it is cleared, since a hung helper is replaced at once.
inline constexpr std::string_view kHelperHung = "helper-hung";
inline constexpr std::string_view kLowDiskSpace = "low-disk-space";
inline constexpr std::string_view kLowInodes = "low-inodes";
inline constexpr std::string_view kLowMemory = "low-memory";

inline constexpr std::array kNames = {kCloned,       kDiskFull,      kDiskSlow,
                                      kDiskStalled,  kGatewayFailed, kHelperHung,
                                      kLowDiskSpace, kLowInodes,     kLowMemory};

inline constexpr std::size_t kLongestMessage = 300;  // characters

}  // namespace swarm::conditions
