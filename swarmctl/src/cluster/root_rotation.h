// How far a cluster is in moving its nodes to another root certificate.
#pragma once

#include <string>

#include "manager/client.h"
#include "swarm/status.h"

namespace swarm::ctl {

// "in progress; waits for w1 (DOWN), w2": a rotation ends once every node has a certificate of the
// new root, or is removed.
Result<std::string> RotationText(Client& client, const pb::Cluster& cluster);

}  // namespace swarm::ctl
