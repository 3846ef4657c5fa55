// --with-registry-auth: gives a service the login that Docker's client has for its registry.
#pragma once

#include <cstdlib>
#include <string>

#include "cli/command.h"
#include "cli/credentials.h"
#include "service/logins.h"

namespace swarm::ctl {

inline FlagSpec RegistryLoginFlag() {
  return {"with-registry-auth", 0, FlagKind::kBool, "",
          "Give the nodes the image's login from ~/.docker/config.json ($DOCKER_CONFIG)"};
}

// Changes nothing without the flag, or if there is no login for the registry.
inline Status ApplyRegistryLogin(Invocation& run, pb::ServiceSpec* spec) {
  if (!run.flags.Bool("with-registry-auth") || !spec->task().has_container()) return Status::Ok();
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value != nullptr ? value : "");
  };
  const std::string folder = variable("DOCKER_CONFIG");
  const std::string path =
      (folder.empty() ? variable("HOME") + "/.docker" : folder) + "/config.json";
  const std::string registry = services::RegistryOf(spec->task().container().image());
  const auto config = run.environment.read(path);
  SWARM_ASSIGN_OR_RETURN(const std::string json,
                         DecodeCredential(config.ok() ? *config : "{}", path));
  const auto login = services::LoginFromDockerConfig(json, registry);
  if (!login.ok()) return login.status().WithContext(path);
  if (!login->empty()) {
    spec->mutable_task()->mutable_container()->mutable_pull_options()->set_registry_auth(*login);
    return Status::Ok();
  }
  run.err += "Warning: service " + spec->annotations().name() + ": no login for " + registry +
             " was found: " +
             (config.ok() ? path + " has none under \"auths\", and credential helpers are not asked"
                          : config.status().message()) +
             "\n";
  return Status::Ok();
}

}  // namespace swarm::ctl
