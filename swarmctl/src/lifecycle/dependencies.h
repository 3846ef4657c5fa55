// What the services of a stack depend on, as its deployments have recorded it. So no command that
// stops, starts or removes services needs the Compose files.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "manager/client.h"

namespace swarm::ctl {

struct Dependency {
  std::string name;
  bool is_awaited = false;  // it must be healthy, or have completed if it is a job
  bool is_required = true;  // otherwise its dependant starts even if that wait fails
};
// The direct dependencies, by the name of the dependant.
using Dependencies = std::map<std::string, std::vector<Dependency>>;

// The result is empty if the leader keeps no releases.
Result<Dependencies> RecordedDependencies(Client& client, const std::string& stack);
// Returns only those of `depends_on.restart`, and of the keys that imply it.
Dependencies RestartDependencies(const std::vector<pb::Service>& services);
// Turns each dependency round. Nothing is awaited in the result.
Dependencies Reversed(const Dependencies& dependencies);

// Returns `chosen`, and those of `all` that they depend on, directly or not.
std::vector<pb::Service> WithDependencies(std::vector<pb::Service> chosen,
                                          const std::vector<pb::Service>& all,
                                          const Dependencies& dependencies);

// Returns the name of the service whose `pre_start` step this job is, or "".
std::string OwnerOfStep(const pb::Service& job);
// Returns `chosen`, and their `pre_start` steps among `all`.
std::vector<pb::Service> WithSteps(std::vector<pb::Service> chosen,
                                   const std::vector<pb::Service>& all);

}  // namespace swarm::ctl
