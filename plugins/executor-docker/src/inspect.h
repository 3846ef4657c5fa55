// What the engine says of a container. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::executor_docker {

namespace pb = ::docker::swarmkit::v1;

enum class RunState : std::uint8_t {
  kCreated,   // never started
  kRunning,   // also paused and restarting
  kExited,    // also dead
  kRemoving,  // about to be gone
};

enum class Health : std::uint8_t { kNone, kStarting, kHealthy, kUnhealthy };

// The targets of a container's mounts of volumes, by the volumes' names.
using MountedVolumes = std::map<std::string, std::string>;

struct ContainerView {
  std::string id;
  std::string image_id;
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> unmarked_networks;
  MountedVolumes volumes;
  RunState state = RunState::kCreated;
  // When it was started last, in the engine's words; no two starts have the same.
  std::string started_at;
  int pid = 0;
  int exit_code = 0;
  bool out_of_memory = false;
  std::string error;  // the engine's word on a start or an end that went wrong
  Health health = Health::kNone;
  std::int64_t failed_checks = 0;  // in a row
  std::int64_t check_retries = 0;
  std::string health_output;  // what the last check that failed has said
  bool terminal = false;
  std::set<std::string> networks;  // names
  std::vector<pb::PortConfig> ports;
  std::string hostname;
  std::string domain;
  // The container's /etc/hosts and /etc/resolv.conf on the engine's machine.
  std::string hosts_path;
  std::string resolv_conf_path;
  // Its program waits until the container is connected to networks, see start_gate.h.
  bool gated = false;
  std::string program;  // known only then
};

// The networks that a container's labels name since they have no label of their own: the cluster's
// id of each, and the engine's.
std::map<std::string, std::string> UnmarkedNetworksOf(const nlohmann::json& labels);

// Of GET /containers/ID/json; DataLoss when it is not what an engine says.
Result<ContainerView> ParseContainer(const nlohmann::json& body);

// One row of GET /containers/json.
struct ContainerRow {
  std::string id;
  std::string task_id;
  RunState state = RunState::kCreated;
  std::map<std::string, std::string> unmarked_networks;
  MountedVolumes volumes;
};
Result<std::vector<ContainerRow>> ParseContainerList(const nlohmann::json& body);

// One row of GET /networks.
struct NetworkRow {
  std::string id;
  std::string name;
  // The cluster's id of the network that it was made for. Empty: no executor made it.
  std::string cluster_id;
};
Result<std::vector<NetworkRow>> ParseNetworkList(const nlohmann::json& body);

}  // namespace swarm::executor_docker
