// Helpers for the suites whose managers are a mix of swarmd nodes and Docker Engines.
#pragma once

#include <string>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {

// Returns the options of a node that Docker Engines can reach. Its tasks are simulated.
inline NodeOptions BesideEngines(const std::string& name, const Words& plugins = {}) {
  return {.name = name,
          .host = Host::kBesideEngines,
          .executor = "{use: sim, default: true}",
          .plugins = plugins,
          .yaml = {"log: {level: debug}"},
          .ctl_timeout = "30s"};
}

// Causes one write to the store by creating a service without tasks. Uses docker for an engine, and
// swarmctl for a swarmd.
inline Finished CreateIdle(Member& member, const std::string& service) {
  if (dynamic_cast<TestEngine*>(&member) != nullptr) {
    return member.Docker({"service", "create", "--detach", "--name", service, "--replicas", "0",
                          "--no-resolve-image", "busybox:latest"});
  }
  return member.Ctl(
      {"service", "create", "--name", service, "--image", "busybox:latest", "--replicas", "0"});
}

// Creates a service whose only task the engine rejects. The reason contains a file's name and is
// not UTF-8. Returns whether the service was created.
inline bool CreateRejected(TestEngine& member, const std::string& service) {
  const std::string name = "named-in-latin-1";
  if (!member.engine().Call(engine::Request::Get("/images/" + name + ":latest/json")).ok()) {
    const std::string script =
        "mkdir /data && dd if=/dev/zero bs=1M count=1 of=/data/$(printf 'caf\\351')";
    if (member.Docker({"run", "--name", name, "busybox:latest", "sh", "-c", script}).code != 0 ||
        member.Docker({"commit", name, name}).code != 0)
      return false;
  }
  const std::string too_small =
      "type=volume,target=/data,source=" + service +
      ",volume-opt=type=tmpfs,volume-opt=device=tmpfs,volume-opt=o=size=64k";
  return member
             .Docker({"service", "create", "--detach", "--name", service, "--no-resolve-image",
                      "--constraint", "node.id==" + member.NodeId(), "--restart-condition", "none",
                      "--mount", too_small, name, "serve"})
             .code == 0;
}

}  // namespace swarm::test
