// What `swarmd --restore` and `swarmctl init --from` ask of plugins. It happens before the node
// loads its certificate.
#pragma once

#include <string>
#include <vector>

#include "swarm/ca.h"
#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/status.h"

namespace swarmd::v1 {
class RecoverySource;  // swarmd/v1/backup.pb.h
}

namespace swarm {

struct RestoreRequest {
  std::string file;      // empty: this start restores nothing
  std::string key_file;  // empty: the provider's default
  IdentityRequest identity;
};

// Provided in the scope kNode, by plugins/backup. Threading: [blocking].
class SWARM_EXPORT Restorer {
 public:
  static constexpr const char* kRole = "restore/1";

  virtual ~Restorer() = default;
  // Makes the state folder that of the only manager of the backup's cluster. After an error the
  // folder is as it was. Called at every start.
  virtual Status Restore(const RestoreRequest& request) noexcept = 0;
};

// Optional: a Restorer that also derives from it serves `swarmctl init --from`. Threading: [any].
class SWARM_EXPORT RemoteRestorer {
 public:
  // [blocking] Makes the state folder, which has no cluster, that of the backup's only manager.
  using WriteState = Function<Status(const IdentityRequest& request)>;

  virtual ~RemoteRestorer() = default;
  // Reads the backup, and changes nothing. `done` runs on any thread.
  virtual void Fetch(const swarmd::v1::RecoverySource& source,
                     Function<void(Result<WriteState>)> done) noexcept = 0;
};

// Optional: an IdentityProvider that also derives from it can take part. Threading: [blocking].
class SWARM_EXPORT IdentityRestorer {
 public:
  virtual ~IdentityRestorer() = default;
  // Writes the identity of one of the cluster's `managers` into the state folder, which has none.
  // That is the node whose identity lies in the folder `former`, or the first of them if that holds
  // none. FailedPrecondition if it holds that of another node. `former` may be empty.
  virtual Status RestoreIdentity(const IdentityRequest& request, const pb::Cluster& cluster,
                                 const std::vector<std::string>& managers,
                                 const std::string& former) noexcept = 0;
};

}  // namespace swarm
