// Builds the answers to read-only requests, and reports problems with volumes.
// Threading: [any]; pure functions.
#pragma once

#include <vector>

#include "inventory.h"
#include "swarm/problems.h"

namespace swarm::local_volumes {

// Returns whether the node matches `filter`, which is an ID, a hostname, or empty for all nodes.
inline bool MatchesNodeFilter(const pb::Node& node, const std::string& filter) {
  return filter.empty() || filter == node.id() || filter == HostnameOf(node);
}

// Returns the list in parts of limited size, and always at least one part.
std::vector<api::ListLocalVolumesResponse> ListVolumes(const Reader& store,
                                                       const NodeReports& reports,
                                                       const api::ListLocalVolumesRequest& request);
api::ListVolumeNoticesResponse ListNotices(const Reader& store,
                                           const api::ListVolumeNoticesRequest& request);

// Reports missing volumes, even while a task still runs without its files.
void FindMissingVolumes(const View& view, WallTime now, std::vector<Problem>* out);
// Reports the services that are degraded because they run without their former data.
void FindDataLeftBehind(const View& view, WallTime now, std::vector<Problem>* out);

}  // namespace swarm::local_volumes
