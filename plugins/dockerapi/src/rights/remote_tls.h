// The certificates of the listener for clients on other machines.
#pragma once

#include <string>
#include <vector>

#include "access/authenticator.h"
#include "http/server.h"
#include "swarm/membership.h"

namespace swarm::dockerapi {

struct RemoteClients {
  access::Authenticator* grants;  // null if the node has no grants
  Membership& membership;
  // The names by which clients know this node, besides its hostname, its address and the loopback.
  std::vector<std::string> names;
  bool all_interfaces;  // whether the addresses of all interfaces are names too
};

// Sets up `*tls` so that each connection gets a Client. The listener then also admits clients with
// a grant, and presents a certificate from the cluster's CA if `*tls` names no certificate.
// [blocking]
void IdentifyClients(RemoteClients clients, http::ServerTls* tls);

}  // namespace swarm::dockerapi
