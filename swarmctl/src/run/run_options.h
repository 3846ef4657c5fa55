// What the flags of `swarmctl run` change in the service.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "convert/stack.h"
#include "streams/task_call.h"
#include "variables/interpolation.h"

namespace swarm::ctl {

std::vector<FlagSpec> RunFlags();

struct RunOptions {
  StreamRequest::Exec exec;
  std::optional<std::vector<std::string>> entrypoint;
  option::Labels labels;
  // A service with nothing but the mounts, ports and capabilities of the flags.
  pb::ServiceSpec additions;
  std::string name;
  bool is_detached = false;
  bool has_service_ports = false;
  bool has_aliases = false;
  std::optional<bool> init;
};

// Reads and checks the flags, and changes nothing. `lookup` has the project's variables, or is
// null.
Result<RunOptions> ReadRunOptions(Invocation& run, const variables::Lookup& lookup);

// Adds the mounts of --volume, each in place of the service's mount at its path. Call it before the
// job's node is chosen. A key of `volumes` stands for that volume of the project.
void AddRunMounts(const RunOptions& options,
                  const std::map<std::string, convert::StackVolume>& volumes,
                  pb::ServiceSpec* service);

// Applies all other options to the job that was made from `service`.
Status ApplyRunOptions(const RunOptions& options, const pb::ServiceSpec& service,
                       pb::ServiceSpec* job);

}  // namespace swarm::ctl
