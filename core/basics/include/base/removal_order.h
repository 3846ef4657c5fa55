// The order in which `swarmctl stack rm` and kit::RemoveStack remove the services of a stack.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace swarm::base {

// The names of the services that each service depends on.
using ServiceDependencies = std::map<std::string, std::vector<std::string>>;

// Returns the services that must stay for now, because a service in `present` depends on them and
// may need them while it shuts down. The result never covers all of `present`, so the removal
// always makes progress.
inline std::set<std::string> ServicesStillNeeded(const std::set<std::string>& present,
                                                 const ServiceDependencies& dependencies) {
  std::set<std::string> needed;
  for (const auto& [name, names] : dependencies) {
    if (present.contains(name)) needed.insert(names.begin(), names.end());
  }
  // Services of different deployments may form a dependency cycle. If every service is needed,
  // remove them all at once.
  if (std::ranges::includes(needed, present)) needed.clear();
  return needed;
}

}  // namespace swarm::base
