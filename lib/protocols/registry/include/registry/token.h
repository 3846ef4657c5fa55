// The tokens that most registries want instead of a password.
#pragma once

#include <string>
#include <string_view>

#include "kit/http.h"
#include "registry/challenge.h"
#include "registry/login.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::registry {

// The scheme and the host of a URL.
struct Origin {
  bool tls = false;
  std::string host;  // "host" or "host:port"
};
// InvalidArgument if it is no http or https URL, or has a login in it.
Result<Origin> OriginOf(std::string_view url);

// The request for a token that pulls from the repository, where the challenge says to get one.
http::Request TokenRequest(const Challenge& challenge, const Login& login,
                           const std::string& repository);

struct TokenAnswer {
  std::string token;
  Duration lifetime;
};
// Unauthenticated if the login is refused, else as for manifests.
Result<TokenAnswer> ReadToken(const http::Reply& reply);

}  // namespace swarm::registry
