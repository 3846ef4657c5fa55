// How much room a file system has, and whether that is too little.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "conditions/labels.h"

namespace swarm::agent {

struct DiskSample {
  std::string path;
  std::uint64_t size = 0;      // bytes, like the next two
  std::uint64_t free = 0;      // for every user
  std::uint64_t writable = 0;  // for this process, which may use the reserve for root
  std::uint64_t inodes = 0;    // 0: the file system has no fixed number
  std::uint64_t free_inodes = 0;
};

// The smaller of both counts: the percentage suits small disks, and the size large ones.
struct DiskThreshold {
  std::uint64_t percent = 0;
  std::uint64_t bytes = 0;
};

// [blocking] Returns nothing if the folder is absent, or its file system has no size.
std::optional<DiskSample> SampleDisk(const std::string& path);

// Returns the conditions of these disks. One that held `before` needs a quarter more room to end,
// so that it does not come and go with every file.
conditions::Messages JudgeDisks(const std::vector<DiskSample>& disks, DiskThreshold low,
                                DiskThreshold full, const conditions::Messages& before);

}  // namespace swarm::agent
