// Removes the VXLAN tunnels of the switch (the network namespace that carries the tasks' traffic,
// see switch.h). Both swarmd and swarm-switch use this.
#pragma once

#include "links/links.h"

namespace swarm::network_overlay {

// Call this before the namespace is removed, because the kernel would remove the tunnels only some
// time after the namespace. Meanwhile they would work without the rules of TunnelGuard and without
// encryption, and would block their IDs for other switches.
inline Status RemoveTunnels(links::Links& in_switch) {
  SWARM_ASSIGN_OR_RETURN(const auto all, in_switch.List());
  for (const links::Link& link : all) {
    if (link.kind == "vxlan") SWARM_RETURN_IF_ERROR(in_switch.Remove(link.name));
  }
  return Status::Ok();
}

}  // namespace swarm::network_overlay
