// What gateways need to serve the holders of grants. The plugin `access` provides it in the scope
// kNode. Name "access" in your unit's `after`; if Find gives null, there are no grants.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kit/caller.h"
#include "swarm/function.h"
#include "swarm/network.h"
#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm::access {

// Every error is meant for the client, and says what to do. Unavailable: this node is not a
// manager now. Unauthenticated: there is no such grant, or it has ended.
// Threading: [any]. All functions are quick, and need no leader.
class Authenticator {
 public:
  static constexpr const char* kRole = "access/1";

  virtual ~Authenticator() = default;
  // The grant of a client that has proved in a TLS handshake that it has the key of this
  // certificate. It checks the signature itself, so the listener may trust other authorities too.
  // NotFound if the cluster's root has not signed it. The certificate of a node is Unauthenticated.
  // Set `address` of the result yourself.
  virtual Result<Caller> FromCertificate(std::string_view certificate_pem) noexcept = 0;
  // The grant of a login token, which is the content of the file `token` in its folder.
  virtual Result<Caller> FromToken(std::string_view token) noexcept = 0;
  // Whether the grant of an earlier result still holds. OK for callers that are no grants.
  virtual Status Check(const Caller& caller) noexcept = 0;
  // Runs `ended` once, on any thread, when Check begins to fail, or at once if it does already.
  // Destroy the result to stop; `ended` may be running at that moment. Streams on the node's
  // channel end by themselves, so this is for what a gateway keeps open beside them.
  virtual std::unique_ptr<Registration> OnEnd(const Caller& caller,
                                              Function<void(Status)> ended) noexcept = 0;
  // For a TLS listener: a certificate for these host names and IP addresses that the ca.pem of
  // every grant trusts, its key, and in `roots_pem` the authority of the grants' certificates. Ask
  // at each handshake: the pointer stays the same until the listener needs new ones.
  virtual Result<std::shared_ptr<const Credentials>> ServerCredentials(
      const std::vector<std::string>& names) noexcept = 0;
};

}  // namespace swarm::access
