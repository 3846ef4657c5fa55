// Removes backups from the repository. Threading: [blocking].
#pragma once

#include "job.h"

namespace swarm::backup {

// Removes the expired backups, and the stored backup statuses of volumes that are gone. `state` is
// the item for the cluster's state, whose status records the outcome.
Status RemoveExpired(Job& job, const Repository& repository, const api::BackupSettings& settings,
                     const Item& state);
Status ForgetBackups(Job& job, const api::ForgetBackupsRequest& request);

}  // namespace swarm::backup
