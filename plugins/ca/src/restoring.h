// Issues the certificate of the manager on which a backup is restored.
#pragma once

#include <string>
#include <vector>

#include "swarm/restore.h"
#include "swarm/runtime.h"

namespace swarm::ca {

// [blocking] Implements IdentityRestorer::RestoreIdentity. `former` is the folder with the node's
// former certificates, or empty. `kek` decrypts the former key, which is needed only if an external
// CA holds the cluster's root key. The new key is not encrypted: the manager locks it when it
// starts.
Status RestoreCertificate(Runtime& runtime, const std::string& state_dir, const std::string& kek,
                          const pb::Cluster& cluster, const std::vector<std::string>& managers,
                          const std::string& former);

}  // namespace swarm::ca
