// Reads the CPU and memory usage of the whole machine from /proc.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "swarm/files.h"

namespace swarm::agent {

// A figure is absent if /proc does not tell it.
struct MachineSample {
  std::optional<std::uint64_t> cpu_nanos;  // since the machine started
  std::optional<std::uint64_t> memory_bytes;
  std::uint64_t available_bytes = 0;  // valid only if `memory_bytes` is set
};

// `stat` and `meminfo` are the beginnings of /proc/stat and /proc/meminfo.
MachineSample ParseMachineSample(std::string_view stat, std::string_view meminfo,
                                 std::uint64_t ticks_per_second);
// The kernel answers from memory, so this may run on a shared loop.
MachineSample SampleMachine(FileSystem& files);

// Returns the figures of an enclosing cgroup if its memory limit leaves less free memory than the
// machine has. Otherwise returns `machine`.
MachineSample TightestMemory(FileSystem& files, MachineSample machine);

// Returns the message of the condition low-memory, or "". `held` says that the condition is already
// raised. It then clears only when the free memory is 25% above the threshold.
std::string JudgeMemory(const MachineSample& sample, bool held);

using MemoryByService = std::map<std::string, std::uint64_t>;  // bytes, by service name

// Returns the service that uses the most memory, or "". The `former` answer stays until another
// service uses a quarter more, because the answer is part of the node's description, and each
// change of that description makes the agent open a new session.
std::string LargestService(const MemoryByService& services, const std::string& former);

}  // namespace swarm::agent
