// Turns a backup into the state folder of a manager, for `swarmd --restore` and `swarmctl init
// --from`.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <atomic>
#include "backup/backup_file.h"
#include "recovery.h"
#include "swarm/provides.h"
#include "swarm/restore.h"
#include "swarmd/v1/backup.pb.h"
#include "swarmkit/v1/snapshot.pb.h"

namespace swarm::backup {

class BackupRestorer final : public Provides<Restorer>, public RemoteRestorer {
 public:
  static Result<std::unique_ptr<BackupRestorer>> Create(InstanceContext& context) {
    return std::make_unique<BackupRestorer>(context);
  }
  explicit BackupRestorer(InstanceContext& context)
      : context_(context), files_(context.runtime().files()) {}

  void Start(Function<void(Status)> done) noexcept override { done({}); }
  void Stop(Function<void()> done) noexcept override;
  Status Restore(const RestoreRequest& request) noexcept override;
  void Fetch(const api::RecoverySource& source,
             Function<void(Result<WriteState>)> done) noexcept override;

 private:
  Status CheckNotInUse(const std::string& folder);
  Status WriteManager(const IdentityRequest& request, Contents contents, const std::string& former,
                      const FetchedState* fetched = nullptr);
  std::vector<std::string> CandidateNodeIds(const pb::StoreSnapshot& objects,
                                            const pb::Node* namesake, const std::string& state_dir);
  void DropLabels(pb::Node* node);
  Status UndoRestore(const std::string& state_dir, const std::string& former);

  InstanceContext& context_;
  FileSystem& files_;
  std::unique_ptr<Loop> fetching_;  // null until it is needed
  std::atomic<bool> stopping_ = false;
};

}  // namespace swarm::backup
