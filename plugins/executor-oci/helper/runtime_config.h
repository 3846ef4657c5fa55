// Completes the runtime's configuration with what depends on the container's files. Runtimes differ
// in what they find out by themselves, so they are told all that runc does for a Docker Engine.
#pragma once

#include <string>

#include "container_paths.h"
#include "supervisor/access_protocol.h"
#include "supervisor/plan.h"
#include "users.h"

namespace swarm::executor_oci {

class RuntimeConfig {
 public:
  explicit RuntimeConfig(const supervisor::Plan& plan) : plan_(plan) {}

  // In the mounted bundle: writes config.json. Returns what went wrong, or nothing.
  std::string Write(const ImageUser& user);
  // After Write: the object "process" for a command, and for the health check.
  std::string Process(const supervisor::AccessRequest& command, const ImageUser& user) const;
  std::string Probe(const ImageUser& user) const;

 private:
  std::string ResolveMounts(std::string* json);

  const supervisor::Plan& plan_;
  ContainerPaths paths_;
};

}  // namespace swarm::executor_oci
