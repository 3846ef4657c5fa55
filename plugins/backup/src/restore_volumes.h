// Lists backups, and brings their files back. Threading: [blocking].
#pragma once

#include "backup_choice.h"

namespace swarm::backup {

// Restores all volumes or none. With `as_caller`, the rights of the job's client apply. If `part`
// is not empty, only that file or folder is read, and the other files of an existing volume stay.
// Warnings are also added to `warnings`, for a job that has no client.
Status RestoreVolumes(Job& job, const Repository& repository, const std::vector<Restoration>& all,
                      bool as_caller, const std::string& part = "",
                      std::vector<std::string>* warnings = nullptr);
// Runs RestoreVolumes for the job's client. If the client has disconnected, a failure is stored, so
// that it appears among the cluster's problems.
Status RestoreAndReport(Job& job, const Repository& repository, std::vector<Restoration> all,
                        const std::string& part);

// Returns a warning for each migration of a restored volume's stack that ran after the backup.
std::vector<std::string> MigrationWarnings(const Reader& store,
                                           const std::vector<Restoration>& all);

Status ListBackups(Job& job, const api::ListBackupsRequest& request);
Status RestoreFromBackup(Job& job, const api::BackupRequest& request);
Status ExportBackup(Job& job, const api::BackupRequest& request);

}  // namespace swarm::backup
