// One run of the benchmark at one size. It prints a line for each phase.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::bench {

struct Plan {
  std::string build;  // the build folder with swarmd and swarmctl
  std::string work;   // a folder for the manager's state
  std::string log;    // where the manager's log is copied at the end, unless empty
  std::int64_t tasks = 0;
  std::int64_t services = 0;
  std::int64_t agents = 0;
  std::int64_t parallelism = 100;  // the update parallelism of each service
  std::int64_t limit = 0;          // the timeout of each wait, in seconds
  // The phases that follow once the agents have joined and the tasks exist. They always run in this
  // order.
  std::vector<std::string> phases = {"idle", "lists", "update", "lose", "restart"};
};

// The manager's costs per task, by names such as "create, microseconds".
using Costs = std::map<std::string, double>;

// Returns an error if a live agent was marked down, a new service with one task took longer than a
// second to run, a task was lost or a phase did not finish. `costs` gets the costs of the finished
// phases.
Status RunPhases(const Plan& plan, Costs* costs);

}  // namespace swarm::bench
