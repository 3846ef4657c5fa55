// Reissues a manager's certificate from its own Raft log, which holds the key of the cluster's root
// CA. So a manager can start although its certificate has expired or is missing and no other
// manager can issue one. That happens to all managers after an outage that outlasts their
// certificates.
#pragma once

#include <string>
#include <string_view>

#include "swarm/runtime.h"
#include "swarm/saved_log.h"
#include "swarm/status.h"

namespace swarm::ca {

// Returns whether the state directory holds a manager's log.
bool HasLog(Runtime& runtime, std::string_view state_dir);

// [blocking] Writes the root certificates, and a new certificate for the key in the key file, which
// `kek`, the key-encryption key, decrypts. On error nothing is changed, and the message says what
// is missing and what to do.
Status RecoverCertificate(Runtime& runtime, SavedLog& log, std::string_view state_dir,
                          const std::string& kek);

}  // namespace swarm::ca
