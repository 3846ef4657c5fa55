// Pure functions that translate between the client's and the engine's view of a container.
//
// The engine does not know overlay networks. For each overlay network it has a *stand-in*: a bridge
// network of the same name, which gives containers outbound access and their published ports. A
// container's endpoint on the stand-in has driver options that name the overlay network, so the
// engine stores all persistent state. A *gate* is a small program that delays a container's command
// until the container is connected.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "attach/node_tasks.h"
#include "json_message.h"

namespace swarm::dockerapi {

inline constexpr const char* kTaskIdLabel = "com.docker.swarm.task.id";

// Returns object[outer][inner], or object[outer] without `inner`. A missing field yields null.
const Json& FieldAt(const Json& object, std::string_view outer, std::string_view inner = "");
bool IsStandIn(const Json& network);

struct OverlayEndpoint {
  std::string name;  // of the network
  std::string network_id;
  std::string address{};  // chosen by the user; if empty, any address will do
  std::vector<std::string> aliases{};
  std::string stand_in_address{};
};

struct StandaloneContainer {
  std::string id;
  std::string name;
  std::string hostname;
  std::string started_at;
  std::string hosts_path;
  std::string gate;      // the name of its gate pipe's folder; empty if it has no gate
  std::int64_t pid = 0;  // 0 if the container is not running
  bool auto_remove = false;
  bool of_task = false;  // true if the container belongs to a task and so is not standalone
  std::vector<OverlayEndpoint> overlays;
};
// Reads the engine's answer to GET /containers/ID/json.
StandaloneContainer ReadStandaloneContainer(const Json& inspected);
// Returns the name of the folder whose pipe an inspected or listed container mounts, or "".
std::string MountedGate(const Json& container);

// Returns the networks that the body of POST /containers/create names, except predefined ones.
std::vector<std::string> NamedNetworks(const Json& body);
// Turns a client's settings for an endpoint on the network into those for its stand-in.
Result<Json> StandInEndpoint(const pb::Network& network, Json endpoint);
// Replaces the overlay networks in a create request by their stand-ins. `overlays` is keyed by the
// client's names for them. Older engines create a container with only one network, so this returns
// the endpoints of the other networks, by name.
Result<Json> UseStandIns(const std::map<std::string, pb::Network>& overlays, Json* body);
// Adds the gate `program` to the create request `body`, so that the container waits at `pipe`
// before it runs its own command. `image` is the container's inspected image.
void AddStartGate(const Json& image, const std::string& program, const std::string& pipe,
                  Json* body);

// Makes an inspected or listed container look as Docker shows it: on the networks of `addresses`,
// and without the gate. Returns whether that has changed anything.
bool ShowOverlays(const TaskAddresses& addresses, Json* container);

// Returns the text of /etc/hosts with addresses replaced. An empty replacement removes the lines.
std::string ReplaceHostAddresses(const std::string& hosts,
                                 const std::map<std::string, std::string>& replacements);

inline std::string WithoutPrefixLength(const std::string& address) {
  return address.substr(0, address.find('/'));
}

}  // namespace swarm::dockerapi
