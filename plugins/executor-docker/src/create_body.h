// A task as the body of the engine's POST /containers/create. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "engine_client/client.h"
#include "networking.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::executor_docker {

namespace pb = ::docker::swarmkit::v1;

// A file of the engine's machine that the container sees.
struct BoundFile {
  std::string source;
  std::string target;
};

// For a container that the node connects to networks: its program begins only then, see
// attachment/start_gate.h.
struct StartGate {
  std::string program;  // swarm-gate's path on the engine's machine
  // The image's own.
  std::vector<std::string> entrypoint;
  std::vector<std::string> command;
  std::vector<TaskNetwork> engine_networks = {};  // that the container has besides
  std::vector<std::string> image_ports = {};      // such as "80/tcp"
};

// What the body depends on besides the task.
struct CreateContext {
  engine::ApiVersion api{1, 41};
  // The content of the config that is the credential spec, where it is known.
  std::optional<std::string> credential_spec;
  // Secrets and configs that lie in files on the engine's machine.
  std::vector<BoundFile> files;
  // They are to be labelled for the container (SELinux).
  bool label_files = false;
  // Networks of the task that were made here and bear no label: the cluster's id, the engine's.
  std::map<std::string, std::string> unmarked_networks;
  // Unset: the engine has the task's networks.
  std::optional<StartGate> gate;
  // See privileges/docker_socket.h.
  std::string docker_socket;
  // Set if the container shares the memory of swarmd's machine: see base/oom_score.h.
  std::optional<std::int64_t> oom_score;
};

// The task is one that CheckTask accepts. FailedPrecondition when it needs a newer engine.
Result<nlohmann::json> CreateBody(const pb::Task& task, const CreateContext& context);

// --- its parts ---

// HostConfig without mounts and networks.
nlohmann::json HostConfig(const pb::Task& task, const CreateContext& context);
std::vector<std::string> SecurityOptions(const pb::Privileges& privileges,
                                         const std::optional<std::string>& credential_spec);
// Adds Mounts, and Tmpfs for those that only that form can express.
Status AddMounts(const pb::ContainerSpec& spec, const CreateContext& context,
                 nlohmann::json* host_config);
// Adds ExposedPorts, and PortBindings to its HostConfig: ports in host mode only.
void AddPorts(const pb::Task& task, nlohmann::json* body);

// The stop grace period. The engine counts whole seconds, so it is rounded up.
std::chrono::seconds GraceOf(const pb::Task& task);

// Volumes to be made before the container: bodies of POST /volumes/create.
std::vector<nlohmann::json> VolumeBodies(const pb::ContainerSpec& spec);

}  // namespace swarm::executor_docker
