// Identifies the client of a connection, and limits the Api to what that client may use.
#pragma once

#include <memory>

#include "api.h"
#include "kit/caller.h"

namespace swarm::dockerapi {

// The identity of a connection. Every listener sets it, except the main unix socket, whose clients
// have all rights.
struct Client final : http::ClientIdentity {
  access::Caller caller;
  Status refusal;  // if it is an error, every request gets it
  // Closes the connection when the grant expires or is revoked.
  std::unique_ptr<Registration> watch;
};

// Returns null for a client of the main unix socket. [any]
inline const Client* ClientOf(const Request& request) {
  return static_cast<const Client*>(request.identity.get());
}

// Returns the identity of the tasks that have the label swarm.docker-socket=viewer.
std::shared_ptr<const Client> ViewerTaskClient();

inline bool IsAdmin(const access::Caller& caller) { return caller.role == access::Role::kAdmin; }

// Returns the Api for one request. Its manager names the caller in each call, so the RPC table
// decides what the caller may see and change. Engines check no rights, so only admins get engines.
Api ApiFor(const Api& shared, const Request& request);

}  // namespace swarm::dockerapi
