// Who is at the other end of a connection, and what routes may use for that caller.
#pragma once

#include <memory>

#include "api.h"
#include "kit/caller.h"

namespace swarm::dockerapi {

// Every listener gives its connections one, except the socket with all rights.
struct Client final : http::ClientIdentity {
  access::Caller caller;
  Status refusal;                       // if it is an error, every request gets it
  std::unique_ptr<Registration> watch;  // closes the connection when the caller's grant ends
};

// Returns null for a client of the socket with all rights. [any]
inline const Client* ClientOf(const Request& request) {
  return static_cast<const Client*>(request.identity.get());
}

// Returns the identity of the tasks that have the label swarm.docker-socket=viewer.
std::shared_ptr<const Client> ViewerTaskClient();

inline bool IsAdmin(const access::Caller& caller) { return caller.role == access::Role::kAdmin; }

// Returns the Api for one request. Its manager names the caller in each call, so the rpc table
// decides what that may see and change. Engines know no rights, so only admins have any.
Api ApiFor(const Api& shared, const Request& request);

}  // namespace swarm::dockerapi
