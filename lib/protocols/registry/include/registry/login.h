// Who somebody is for a registry.
#pragma once

#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::registry {

struct Login {
  std::string username;
  std::string password;
  std::string identity_token;  // exchanged for tokens, in place of a password
  std::string registry_token;  // shown to the registry as it is

  bool empty() const {
    return username.empty() && identity_token.empty() && registry_token.empty();
  }
  friend auto operator<=>(const Login&, const Login&) = default;
};

// The base64 JSON that Docker's client stores with a service (PullOptions.registry_auth). Nobody's
// if it is empty or names nobody; InvalidArgument, which tells nothing of it, if it is neither.
Result<Login> ParseServiceLogin(std::string_view encoded);

// The registry that a server's address means, as Reference names it. The address may be a URL, and
// that of Docker Hub is "https://index.docker.io/v1/".
std::string_view RegistryOfAddress(std::string_view address);

// Returns `encoded`, or nothing if that login names another registry than that of `image`.
std::string_view LoginFor(std::string_view encoded, std::string_view image);

// Whether a service may keep its login when its image changes. A login that names no registry
// belongs to that of the image which it came with.
bool LoginFollows(std::string_view encoded, std::string_view from_image, std::string_view to_image);

// "name:password", as in a header or a configuration file.
Result<Login> ParseNameAndPassword(std::string_view text);

}  // namespace swarm::registry
