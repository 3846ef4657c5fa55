// When a snapshot is worth what it costs.
#pragma once

#include <cstdint>

namespace swarm::consensus {

// Whether enough log has been written since a snapshot of this size to make the next. A large store
// waits for more, so that what snapshots cost a change does not grow with it.
constexpr bool IsWorthASnapshot(std::uint64_t log_bytes, std::uint64_t last_snapshot_bytes) {
  constexpr std::uint64_t kCheapBytes = 4 << 20;
  return last_snapshot_bytes <= kCheapBytes || log_bytes >= last_snapshot_bytes / 2;
}

}  // namespace swarm::consensus
