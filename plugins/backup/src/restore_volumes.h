// Lists backups, and brings their files back. Threading: [blocking].
#pragma once

#include "backup_choice.h"

namespace swarm::backup {

// All of them, or none. With `as_caller`, the rights of the job's client apply. `part` is the path
// of the only file or folder that is read, and replaced unless the volume is new.
Status RestoreVolumes(Job& job, const Repository& repository, const std::vector<Restoration>& all,
                      bool as_caller, const std::string& part = "");
// The same for the job's client. If that has gone, a failure becomes a problem.
Status RestoreAndReport(Job& job, const Repository& repository, std::vector<Restoration> all,
                        const std::string& part);

Status ListBackups(Job& job, const api::ListBackupsRequest& request);
Status RestoreFromBackup(Job& job, const api::BackupRequest& request);
Status ExportBackup(Job& job, const api::BackupRequest& request);

}  // namespace swarm::backup
