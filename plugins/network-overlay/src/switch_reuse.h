// Prepares a network namespace in which an earlier task of the slot has run.
#pragma once

#include "links/network_namespace.h"
#include "swarm/status.h"

namespace swarm::network_overlay {

// Removes the earlier task's veth pairs. With `all`, also removes the devices and routing rules
// that its programs have added, because a VPN fails if it finds those of its last run. Whatever
// blocks traffic stays, so the other tasks in the namespace do not get past the VPN meanwhile.
Status RemoveEarlierTask(const links::NetworkNamespace& space, bool all);

}  // namespace swarm::network_overlay
