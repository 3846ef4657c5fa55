// Ensures that only one cluster writes to a repository. A cluster that takes the repository over
// begins a "generation" with a higher number, and only the cluster with the newest generation may
// write. Threading: [blocking].
#pragma once

#include "job.h"

namespace swarm::backup {

// If another cluster has begun a newer generation, records that in the store and fails.
Status CheckIsWriter(Job& job, const api::BackupSettings& settings, const History& all);
// Runs CheckIsWriter for a new leader, whose cluster may have been replaced while it was down.
Status CheckGeneration(Job& job);
// Makes this cluster the writer. The new generation continues the one in `settings` up to the time
// `until_ms`. Later backups of that older generation count as another cluster's. The caller stores
// the changed settings.
Status BeginGeneration(Job& job, std::int64_t until_ms, api::BackupSettings* settings);

inline constexpr const char* kSupersededText =
    "another cluster was recovered from the repository, and writes to it now";
inline constexpr const char* kSupersededHint =
    "shut this cluster down, or run `swarmctl backup disable`. If this cluster is the one to keep, "
    "run `swarmctl backup resume`";

}  // namespace swarm::backup
