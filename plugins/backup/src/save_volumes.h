// Saves the files of volumes that belong to one instant. Threading: [blocking].
#pragma once

#include "job.h"

namespace swarm::backup {

// Returns that instant. It adds what it stores to `history`.
Result<WallTime> SaveVolumes(Job& job, const Repository& repository, History* history,
                             const Items& group);
// Sets the checksum and the size that a backup of the volume would get file by file.
Status ChecksumByFile(Job& job, const api::LocalVolume& copy, Backup* out);

}  // namespace swarm::backup
