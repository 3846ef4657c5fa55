// swarmctl volume, for local volumes: forget, prune, and their part of create, inspect, ls, remove.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "output/listing.h"
#include "storage/local_volumes.h"

namespace swarm::ctl {

// Returns the copies (one per volume and node) that match --node and `filters`, and prints the
// leader's warnings.
Result<std::vector<LocalVolume>> FindLocalVolumes(Invocation& run,
                                                  const pb::ListVolumesRequest::Filters& filters);
void ShowLocalVolumes(Invocation& run, Form form, std::vector<LocalVolume> copies);

// `annotations` has the name and the labels.
Status CreateLocalVolume(Invocation& run, const pb::Annotations& annotations);
Status InspectLocalVolume(Invocation& run, const std::string& name);
Status RemoveLocalVolume(Invocation& run, const std::string& name);

}  // namespace swarm::ctl
