// The login for a registry that a service carries for its nodes (PullOptions.registry_auth).
// Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::registry {
struct Login;
}

namespace swarm::services {

// Returns "host" or "host:port", or "" if `image` is not a valid image name.
std::string RegistryOf(std::string_view image);

// Returns the login for `registry` from a config.json of Docker's client, encoded as a service
// stores it, or "" if the file has none. Errors never quote the file's content.
Result<std::string> LoginFromDockerConfig(std::string_view config, const std::string& registry);

// Returns the credential helper that the config.json names for `registry`, such as
// "docker-credential-pass", or "" if it names none.
Result<std::string> CredentialHelperOf(std::string_view config, const std::string& registry);
// Returns the name under which Docker's client and its helpers keep the registry's login.
std::string LoginAddressOf(const std::string& registry);
// Returns the login in a helper's answer to `get`, encoded as a service stores it, or "" if the
// login is empty. Errors never quote the answer.
Result<std::string> LoginFromHelper(std::string_view answer, const std::string& address);
// Returns the part of a failed helper's output that is safe to quote. Returns nothing if the helper
// merely has no login.
std::optional<std::string> HelperErrorText(std::string_view out, std::string_view err);
// Encodes the login as a service stores it. `address` comes from LoginAddressOf.
std::string EncodeLogin(const registry::Login& login, const std::string& address);

}  // namespace swarm::services
