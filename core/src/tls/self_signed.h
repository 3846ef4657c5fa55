// A certificate for the control socket of a node that has no certificate from a cluster.
#pragma once

#include "swarm/network.h"
#include "swarm/status.h"

namespace swarm::tls {

// Returns a new key and a self-signed certificate. Clients of a unix socket rely on the socket's
// permissions and do not check the certificate, but they do expect TLS.
Result<Credentials> MakeSelfSigned();

}  // namespace swarm::tls
