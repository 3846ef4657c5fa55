// The calls that change whether and where backups are made. Threading: [blocking].
#pragma once

#include "job.h"

namespace swarm::backup {

Status EnableBackups(Job& job, const api::BackupSettings& request);
Status DisableBackups(Job& job, const api::BackupRequest& request);
Status ResumeBackups(Job& job, const api::BackupRequest& request);
Status GetBackupKey(Job& job, const api::BackupRequest& request);
Status UnlockRepository(Job& job, const api::BackupRequest& request);

}  // namespace swarm::backup
