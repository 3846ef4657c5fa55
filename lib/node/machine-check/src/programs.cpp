#include <chrono>

#include "base/child_process.h"
#include "machine_check/probes.h"

namespace swarm::machine_check {

std::string VersionOf(const std::string& program, const std::string& flag) {
  const base::Fd output = base::MemoryFile();
  const pid_t child = base::Spawn({.command = {program, flag},
                                   .descriptors = {base::kDevNull, output.get(), base::kDevNull},
                                   .search_path = true});
  if (child < 0 || base::WaitForChild(child, std::chrono::seconds(20)) != 0) return "";
  const std::string text = base::ReadMemoryFile(output, 200);
  return text.substr(0, text.find('\n'));
}

}  // namespace swarm::machine_check
