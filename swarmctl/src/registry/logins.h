// The logins that Docker's client has for registries: in its config.json, or from the credential
// helpers that the file names.
#pragma once

#include <map>
#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// Returns the flag --with-registry-auth.
FlagSpec RegistryLoginFlag();

// Looks for the login of each registry once.
class Logins {
 public:
  explicit Logins(Invocation& run) : run_(run) {}

  // Returns the login for the image's registry as a service stores it, or an empty text.
  Result<std::string> Find(const std::string& image);
  // With --with-registry-auth, gives the service its login. If there is no login, it warns and
  // changes nothing.
  Status Apply(pb::ServiceSpec* spec);

 private:
  struct Found {
    std::string login;
    std::string why_none;
  };

  const Result<Found>& Cached(const std::string& registry);
  Result<Found> Read(const std::string& registry);

  Invocation& run_;
  std::map<std::string, Result<Found>> by_registry_;
};

}  // namespace swarm::ctl
