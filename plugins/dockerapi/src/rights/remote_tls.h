// The certificates of the listener for clients on other machines.
#pragma once

#include <string>
#include <vector>

#include "access/authenticator.h"
#include "http/server.h"
#include "swarm/membership.h"

namespace swarm::dockerapi {

struct RemoteClients {
  access::Authenticator* grants;  // null: the node has none
  Membership& membership;
  // By which clients know this node, besides its host name, its address and the loopback.
  std::vector<std::string> names;
  bool all_interfaces;  // their addresses are such names too
};

// Gives each connection of a listener with these settings a Client. The listener also admits grants
// then, and shows a certificate of the cluster if `*tls` names none. [blocking]
void IdentifyClients(RemoteClients clients, http::ServerTls* tls);

}  // namespace swarm::dockerapi
