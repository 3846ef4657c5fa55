// The steps of `swarmctl init --from`, which recovers a lost cluster from its backup repository.
// Threading: [blocking].
#pragma once

#include "backup/backup_file.h"
#include "job.h"

namespace swarm::backup {

// Reads a backup of the cluster's state.
Result<Contents> ReadState(const Repository& repository, const Backup& state);

struct FetchedState {
  Contents contents;
  api::RepositoryAccess access;
  api::Recovery recovery;
  std::uint32_t generation = 0;  // the newest generation in the repository
};

// The first step, which runs on the empty node.
Result<FetchedState> FetchState(const Repository& repository, const api::RecoverySource& source);
// The second step, which runs on the leader. Restores the images, and the volumes of the former
// nodes. It can be repeated.
Status ContinueRecovery(Job& job);

// Activates the node `id`, which the recovery paused so that no task starts without its data.
Status ActivatePausedNode(Transaction& tx, const std::string& id);

}  // namespace swarm::backup
