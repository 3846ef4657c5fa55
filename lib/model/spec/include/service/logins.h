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

// "host" or "host:port"; "" if `image` is no name of an image.
std::string RegistryOf(std::string_view image);

// The login that a config.json of Docker's client has for `registry`, encoded as a service stores
// it; "" if it has none. Errors tell nothing of the file's content.
Result<std::string> LoginFromDockerConfig(std::string_view config, const std::string& registry);

// The program that such a file names for the logins of `registry`, such as
// "docker-credential-pass"; "" if it names none.
Result<std::string> CredentialHelperOf(std::string_view config, const std::string& registry);
// The name under which Docker's client and its helpers keep the registry's login.
std::string LoginAddressOf(const std::string& registry);
// The login in a helper's answer to `get`, encoded as a service stores it; "" if it is empty.
// Errors tell nothing of the answer.
Result<std::string> LoginFromHelper(std::string_view answer, const std::string& address);
// What may be quoted of the output of a helper that has failed. Nothing if it only has no login.
std::optional<std::string> ComplaintOfHelper(std::string_view out, std::string_view err);
// The login as a service stores it. `address` is that of LoginAddressOf.
std::string EncodeLogin(const registry::Login& login, const std::string& address);

}  // namespace swarm::services
