// Measures the free space of file systems, and judges whether it is too low.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "conditions/faults.h"

namespace swarm::agent {

struct DiskSample {
  std::string path;
  std::uint64_t size = 0;      // in bytes
  std::uint64_t free = 0;      // the bytes available to every user
  std::uint64_t writable = 0;  // the bytes available to this process, which may use root's reserve
  std::uint64_t inodes = 0;    // 0 if the file system has no fixed number
  std::uint64_t free_inodes = 0;
};

// The smaller of the two values applies: the percentage suits small disks, the size large disks.
struct DiskThreshold {
  std::uint64_t percent = 0;
  std::uint64_t bytes = 0;
};

// [blocking] Returns nothing if the folder is absent, or its file system has no size.
std::optional<DiskSample> SampleDisk(const std::string& path);

// Returns the node conditions (low space, disk full) that these disks cause. A condition that is in
// `before` clears only when the free space is 25% above the threshold, so that it does not flap
// with every file.
conditions::Messages JudgeDisks(const std::vector<DiskSample>& disks, DiskThreshold low,
                                DiskThreshold full, const conditions::Messages& before);

}  // namespace swarm::agent
