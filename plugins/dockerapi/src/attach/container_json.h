// Translates between the containers that clients mean and those that the engine has. Pure.
//
// The engine does not know overlay networks. For each it has a *stand-in*: a bridge network of the
// same name, which gives containers their way out and their published ports. A container's endpoint
// on it has driver options that name the overlay network, so the engine keeps all lasting state.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "attach/node_tasks.h"
#include "json_message.h"

namespace swarm::dockerapi {

// Has the id of the overlay network, as a label of a stand-in and as an option of an endpoint.
inline constexpr const char* kOverlayKey = "swarm.overlay";
inline constexpr const char* kTaskIdLabel = "com.docker.swarm.task.id";

// Returns null if one of the two fields is missing.
const Json& FieldAt(const Json& object, std::string_view outer, std::string_view inner = "");
bool IsStandIn(const Json& network);

struct OverlayEndpoint {
  std::string name;  // of the network
  std::string network_id;
  std::string address{};  // that the user has chosen; empty: any
  std::vector<std::string> aliases{};
  std::string stand_in_address{};
};

struct StandaloneContainer {
  std::string id;
  std::string name;
  std::string hostname;
  std::string started_at;
  std::string hosts_path;
  std::string gate;      // the name of its pipe's folder; empty: it does not wait at a gate
  std::int64_t pid = 0;  // 0: it does not run
  bool auto_remove = false;
  bool of_task = false;  // it is none of these containers after all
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
// Replaces the overlay networks in the body, which are keyed as the client names them. Older
// engines create a container with only one network, so this returns the others' endpoints by name.
Result<Json> UseStandIns(const std::map<std::string, pb::Network>& overlays, Json* body);
// Makes the container wait at the pipe before its own command. `image` is its inspected image.
void AddStartGate(const Json& image, const std::string& program, const std::string& pipe,
                  Json* body);

// Makes an inspected or listed container look as Docker shows it: on the networks of `addresses`,
// and without the gate. Returns whether that has changed anything.
bool ShowOverlays(const TaskAddresses& addresses, Json* container);

// Returns the text of /etc/hosts with the addresses replaced. An empty one removes its lines.
std::string ReplaceHostAddresses(const std::string& hosts,
                                 const std::map<std::string, std::string>& replacements);

inline std::string WithoutPrefixLength(const std::string& address) {
  return address.substr(0, address.find('/'));
}

}  // namespace swarm::dockerapi
