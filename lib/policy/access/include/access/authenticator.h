// Lets gateways (plugins with listeners of their own, such as dockerapi) authenticate the holders
// of grants. The plugin `access` provides this role in the scope kNode. Name "access" in your
// unit's `after`. If the role is absent, there are no grants.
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

// Every error is meant for the client, and says what to do. Unavailable means that this node is not
// a manager now. Unauthenticated means that the grant does not exist or is no longer valid.
// Threading: [any]. All functions are quick, and need no leader.
class Authenticator {
 public:
  static constexpr const char* kRole = "access/1";

  virtual ~Authenticator() = default;
  // Returns the grant of a client that has presented this certificate in a TLS handshake. The
  // function checks the signature itself, so the listener may trust other CAs too. Returns NotFound
  // if the cluster's root CA has not signed the certificate, and Unauthenticated for a node's
  // certificate. The caller sets `address` in the result.
  virtual Result<Caller> FromCertificate(std::string_view certificate_pem) noexcept = 0;
  // Returns the grant of a login token, which is the content of the file `token` in the grant's
  // folder.
  virtual Result<Caller> FromToken(std::string_view token) noexcept = 0;
  // Checks that the grant of an earlier result is still valid. Returns OK for callers without a
  // grant.
  virtual Status Check(const Caller& caller) noexcept = 0;
  // Runs `ended` once, on any thread, when Check begins to fail, or at once if it fails already.
  // Destroy the result to unregister; `ended` may be running at that moment. Streams on the node's
  // channel end by themselves, so this is for other connections that a gateway keeps open.
  virtual std::unique_ptr<Registration> OnEnd(const Caller& caller,
                                              Function<void(Status)> ended) noexcept = 0;
  // Returns the credentials for a TLS listener. They hold a certificate for these host names and IP
  // addresses, and its key. The ca.pem of every grant trusts that certificate. `roots_pem` is the
  // CA of the grants' certificates. Call it at each handshake: the pointer changes only when the
  // credentials do.
  virtual Result<std::shared_ptr<const Credentials>> ServerCredentials(
      const std::vector<std::string>& names) noexcept = 0;
};

}  // namespace swarm::access
