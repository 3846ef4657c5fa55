// Finds the service of `swarmctl run` in the project's Compose files, or else in the cluster.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cli/command.h"
#include "compose/project.h"
#include "convert/stack.h"
#include "service/image_renewal.h"

namespace swarm::ctl {

struct ServiceToRun {
  // If it comes from the files, it has their specification, and an ID only if it is deployed.
  pb::Service service;
  pb::ServiceSpec deployed;                             // empty if it is not deployed
  std::map<std::string, convert::StackVolume> volumes;  // the project's, by their keys
  // Set if the tag has a newer image than the deployed services run.
  std::optional<services::ImageOrigin> renewal = {};
};

// Either `project` or `deployed` is set. The project's `service` is the service's key.
struct RunSource {
  std::optional<compose::Project> project;
  std::optional<pb::Service> deployed;
  convert::Recreation of_dependencies = convert::Recreation::kNever;
};

// `name` is a key in the files, or any name of a deployed service. It changes nothing.
Result<RunSource> FindRunSource(Invocation& run, const std::string& name);
// The same for `compose run`, which takes only keys.
Result<RunSource> FindRunSourceByKey(Invocation& run, const std::string& key);

// For a service of the files, this starts its dependencies, builds its image, and adds its missing
// networks, secrets and configs to the stack. The deployed service stays as it is.
Result<ServiceToRun> PrepareServiceToRun(Invocation& run, const RunSource& source);

}  // namespace swarm::ctl
