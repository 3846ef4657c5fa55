// How swarmd and its helper programs swarm-switch and swarm-names find each other: by locks on the
// file "lock" in the state folder, which are released when their processes exit. The file holds the
// name of the switch (the network namespace that carries the tasks' traffic, see switch.h). This
// header uses plain POSIX only, so that the helpers can include it.
#pragma once

#include <fcntl.h>
#include <sys/types.h>

#include <cerrno>

namespace swarm::network_overlay {

// While the folder has this file, the switch leads published ports to tasks of other nodes.
inline constexpr const char* kIngressPortsFile = "ports";

// swarm-switch holds a memfd under this descriptor number. swarmd keeps a GossipSnapshot in it.
inline constexpr int kSnapshotDescriptor = 20;

// Each part is one byte of the file: for swarmd, for swarm-switch, and for all swarm-names
// processes.
enum class LockPart : unsigned char { kOwner = 0, kHolder = 1, kNames = 2 };

// swarm-switch publishes the port of its socket for ESP in UDP by locking the byte at EspPortsAt
// plus that port.
inline constexpr off_t kPortRange = 65536;
constexpr off_t EspPortsAt(bool ipv6) { return (ipv6 ? 2 : 1) * kPortRange; }

inline struct flock LockRange(LockPart part, short type) {
  struct flock range{};
  range.l_type = type;
  range.l_whence = SEEK_SET;
  range.l_start = static_cast<off_t>(part);
  range.l_len = 1;
  return range;
}

// Returns the PID of the lock's holder if that is a helper, or 0 if nobody holds the lock.
inline pid_t LockedBy(int file, LockPart part) {
  struct flock range = LockRange(part, F_WRLCK);
  if (fcntl(file, F_GETLK, &range) != 0 || range.l_type == F_UNLCK) return 0;
  return range.l_pid;
}

}  // namespace swarm::network_overlay
