// A repository has one writer: the cluster with the newest generation. Threading: [blocking].
#pragma once

#include "job.h"

namespace swarm::backup {

// If a later cluster has begun a generation, it stores that and fails.
Status CheckIsWriter(Job& job, const api::BackupSettings& settings, const History& all);
// For a new leader, whose cluster may have been replaced while it was down.
Status CheckGeneration(Job& job);
// Makes this cluster the writer. The backups that the generation of `settings` has made after
// `until_ms` count as another cluster's. The caller stores the changed settings.
Status BeginGeneration(Job& job, std::int64_t until_ms, api::BackupSettings* settings);

inline constexpr const char* kSupersededText =
    "another cluster was recovered from the repository, and writes to it now";
inline constexpr const char* kSupersededHint =
    "shut this cluster down, or run `swarmctl backup disable`. If this cluster is the one to keep, "
    "run `swarmctl backup resume`";

}  // namespace swarm::backup
