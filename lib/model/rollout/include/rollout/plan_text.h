// Describes a plan to people. `--dry-run` and the web view show the same text.
// Threading: [any]; pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "rollout/plan.h"

namespace swarm::rollout {

// Returns one line for each service, and an indented line below it for each change. `to_build` has
// the keys of the services whose images would be built. The lines are not escaped for a terminal.
std::vector<std::string> ServiceLines(const ServicePlan& plan,
                                      const std::set<std::string>& to_build);

// Adds warnings about addresses that stop answering or lose their protection. Returns notes about
// downtime, and about jobs that run outside their schedule.
std::vector<std::string> DescribeEffects(ServicePlan* plan);
// Returns a note about the downtime of an update that replaces tasks, or "" if the service's
// addresses stay reachable throughout. `cure` is the setting that the note recommends.
std::string DowntimeNote(const pb::ServiceSpec& before, const pb::ServiceSpec& spec,
                         const std::string& cure);
std::vector<std::string> BystanderLines(const ServicePlan& plan);

}  // namespace swarm::rollout
