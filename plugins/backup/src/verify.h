// Verifies the newest backups: restores them into temporary ("scratch") volumes, and runs the
// commands in the services' label swarm.backup.check on those volumes.
// Threading: [blocking].
#pragma once

#include "job.h"
#include "restore_volumes.h"

namespace swarm::backup {

Status VerifyBackup(Job& job, const api::BackupRequest& request);
Status VerifyGroups(Job& job, const api::BackupSettings& settings,
                    const std::vector<Items>& groups);
Status RemoveScratch(Job& job);
// Returns whether a verification has left a scratch service or volume that can be removed now.
bool HasScratch(const Reader& store);

// Returns the spec with which the service is started for its check. `scratch` names the volumes
// that replace the items of `group`.
pb::ServiceSpec CheckSpecOf(const pb::ServiceSpec& service, const Items& group,
                            const std::vector<std::string>& scratch);

}  // namespace swarm::backup
