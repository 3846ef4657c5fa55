#include <chrono>

#include "base/child_process.h"
#include "machine_check/probes.h"

namespace swarm::machine_check {

std::string VersionOf(const std::string& program, const std::string& flag) {
  const base::Captured run =
      base::Capture({.command = {program, flag}, .search_path = true},
                    {.timeout = std::chrono::seconds(20), .most_output = 200});
  return run.status == 0 ? run.output.substr(0, run.output.find('\n')) : "";
}

}  // namespace swarm::machine_check
