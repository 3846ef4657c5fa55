// Reads another process's resource usage from /proc. All figures are 0 if the process does not
// exist.
#pragma once

#include <sys/types.h>

#include <cstdlib>
#include <ctime>
#include <fstream>
#include <string>

namespace swarm::bench {

inline double CpuSeconds(pid_t pid) {
  clockid_t clock{};
  timespec used{};
  if (clock_getcpuclockid(pid, &clock) != 0 || clock_gettime(clock, &used) != 0) return 0;
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

// `field`: "VmRSS" for the resident memory, "VmHWM" for its peak.
inline double Megabytes(pid_t pid, const std::string& field) {
  std::ifstream status("/proc/" + std::to_string(pid) + "/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with(field + ":")) return std::atof(&line[field.size() + 1]) * 1024 / 1e6;
  }
  return 0;
}

inline void ResetPeakMemory(pid_t pid) {
  std::ofstream("/proc/" + std::to_string(pid) + "/clear_refs") << "5";
}

}  // namespace swarm::bench
