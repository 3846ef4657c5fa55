// The rules between a service and its networks: fixed addresses, and the names of a network's
// versions (model/networking.h).
#pragma once

#include "swarm/status.h"
#include "swarm/store.h"

namespace swarm::controlapi {

// Call it in the transaction that writes the service. `stored` is null for a new service.
//
// Refuses a fixed address that the service could not get. If the service moves to a spare version
// of a network of its stack, gives that version the network's name. That is refused while others
// than the stack use the network, because they would lose their contact with the stack.
Status AttachToNetworks(const pb::ServiceSpec& spec, const pb::Service* stored, Transaction& tx);

}  // namespace swarm::controlapi
