#include "supervisor/machine.h"

#include <sched.h>
#include <sys/utsname.h>
#include <unistd.h>

namespace swarm::supervisor {
namespace {

// Counts only the CPUs in this process's affinity mask.
std::int64_t UsableCpus() {
  cpu_set_t set;
  CPU_ZERO(&set);
  if (sched_getaffinity(0, sizeof set, &set) == 0) return CPU_COUNT(&set);
  return sysconf(_SC_NPROCESSORS_ONLN);
}

}  // namespace

std::string MachineName() {
  char name[256] = {};
  return gethostname(name, sizeof name - 1) == 0 ? name : "";
}

pb::NodeDescription DescribeMachine(const std::string& hostname, std::int64_t cpus,
                                    std::int64_t memory) {
  pb::NodeDescription out;
  out.set_hostname(hostname.empty() ? MachineName() : hostname);
  utsname names{};
  if (uname(&names) == 0) out.mutable_platform()->set_architecture(names.machine);
  out.mutable_platform()->set_os("linux");
  out.mutable_resources()->set_nano_cpus((cpus > 0 ? cpus : UsableCpus()) * 1'000'000'000);
  out.mutable_resources()->set_memory_bytes(
      memory > 0 ? memory : sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
  return out;
}

}  // namespace swarm::supervisor
