// One run of the benchmark at one size. It prints a line for each phase.
#pragma once

#include <cstdint>
#include <map>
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

// What the manager needs for one task, by names such as "create, microseconds".
using Costs = std::map<std::string, double>;

// An error if a live agent was taken for dead, a small service took longer than a second, a task
// was lost or a phase did not end. `costs` gets those of the phases that have ended.
Status RunPhases(const Plan& plan, Costs* costs);

}  // namespace swarm::bench
