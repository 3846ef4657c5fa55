// Makes backups. Threading: [blocking].
#pragma once

#include "job.h"

namespace swarm::backup {

Status RunBackup(Job& job, const api::BackupRequest& request);
// Saves and verifies what is due.
Status RunSchedule(Job& job);
// Returns the groups (items that are saved at one instant, see coverage.h) that contain a requested
// item. Warns of requested items that are not backed up.
Result<std::vector<Items>> RequestedGroups(Job& job, const api::BackupSettings& settings,
                                           const api::BackupRequest& request);

}  // namespace swarm::backup
