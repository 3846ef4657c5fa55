// What happens in a new process between fork and exec.
#pragma once

#include <string>
#include <vector>

#include "identity.h"
#include "supervisor/plan.h"
#include "supervisor/system.h"
#include "supervisor/workload.h"

namespace swarm::executor_process {

// The same for the command and for the probes of its health.
struct Surroundings {
  const Plan& plan;
  const std::string& folder;  // of the task
  const Identity& identity;
};

// Each returns only by failing: what and why go to `report`, which is closed by success.
// Waits for a byte on `go` and ends without a trace when there is none.
[[noreturn]] void RunCommand(const Surroundings& around, const Streams& streams, int go,
                             int report);
// Runs a probe where the command is: in its namespaces, as its user.
[[noreturn]] void RunProbe(const Surroundings& around, int output,
                           const std::vector<base::Fd>& namespaces);

// In a forked process: takes the task's control groups, namespaces, limits and identity. Returns
// what went wrong, or nothing.
std::string JoinTask(const Surroundings& around, const Streams& streams,
                     const std::vector<base::Fd>& namespaces);
// See Workload::StartCommand.
std::string StartInTask(const Surroundings& task, const AccessRequest& command, Streams streams,
                        const std::vector<base::Fd>& namespaces, Workload::Created* created);

// Those of a running process that are its own.
std::vector<base::Fd> OpenNamespaces(const Plan& plan, int pid);

}  // namespace swarm::executor_process
