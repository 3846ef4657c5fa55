// A manager's certificate made anew from its own log, which holds the key of the cluster's root.
// So a manager comes back although its certificate has expired or is missing, and nobody is there
// to ask for another: after an outage longer than a certificate lives, all managers are like that.
#pragma once

#include <string>
#include <string_view>

#include "swarm/runtime.h"
#include "swarm/saved_log.h"
#include "swarm/status.h"

namespace swarm::ca {

// Whether the state directory holds a manager's log.
bool HasLog(Runtime& runtime, std::string_view state_dir);

// [blocking] Writes the root certificates and a new certificate for the key in the key file, which
// `kek` opens. On errors nothing is changed; they say what is missing and what to do.
Status RecoverCertificate(Runtime& runtime, SavedLog& log, std::string_view state_dir,
                          const std::string& kek);

}  // namespace swarm::ca
