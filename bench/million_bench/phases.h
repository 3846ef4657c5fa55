// One run of the benchmark at one size. It prints a line for each phase.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "swarm/status.h"

namespace swarm::bench {

struct Plan {
  std::string build;  // whose swarmd and swarmctl run
  std::string work;   // a folder for the manager's state
  std::string log;    // where the manager's log is copied at the end; empty: nowhere
  std::int64_t tasks = 0;
  std::int64_t services = 0;
  std::int64_t agents = 0;
  std::int64_t parallelism = 100;  // of each service's update
  std::int64_t limit = 0;          // seconds for each wait
  // After the agents have joined and the tasks were created. They always run in this order.
  std::vector<std::string> phases = {"idle", "lists", "update", "lose", "restart"};
};

// An error if a live agent was taken for dead, a task was lost or a phase did not end.
Status RunPhases(const Plan& plan);

}  // namespace swarm::bench
