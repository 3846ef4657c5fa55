// Lists backups, and brings their files back. Threading: [blocking].
#pragma once

#include "job.h"

namespace swarm::backup {

struct Restoration {
  Backup backup;
  api::LocalVolume target;  // its name, node and stack count
};

// All of them, or none. With `as_caller`, the rights of the job's client apply.
Status RestoreVolumes(Job& job, const Repository& repository, const std::vector<Restoration>& all,
                      bool as_caller);
// The item with its newest backup.
Result<Restoration> RestorationOf(const History& good, const Item& item);
// Fails for a dump, and says how to use that.
Status CheckHasFiles(const Restoration& restoration);

Status ListBackups(Job& job, const api::ListBackupsRequest& request);
Status RestoreFromBackup(Job& job, const api::BackupRequest& request);
Status ExportBackup(Job& job, const api::BackupRequest& request);

}  // namespace swarm::backup
