// The cluster has one object of the kind "engine" for each engine. Its name is the engine's
// address. This object is the engine's *record*. Its labels give the engine's state and its *host*,
// the node that runs the engine's worker. A node becomes the host by writing a new *claim*.
#pragma once

#include <set>
#include <string>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::engine_pool {

inline constexpr const char* kKind = "engine";
inline constexpr const char* kKindText = "Docker Engines that are known by their addresses";

inline constexpr const char* kHost = "host";           // node ID; absent while unclaimed
inline constexpr const char* kClaim = "claim";         // changes each time a host takes the engine
inline constexpr const char* kHostRole = "host-role";  // "worker", or absent for a manager
// The nodes that may host the engine, separated by commas. If absent, any node may.
inline constexpr const char* kHosts = "hosts";
inline constexpr const char* kState = "state";
inline constexpr const char* kReason = "reason";
inline constexpr const char* kEngine = "engine";  // the engine's own ID, independent of its address
inline constexpr const char* kNode = "node";      // the engine's node ID in the cluster
// The list that the engine comes from. If absent, a person has added the engine.
inline constexpr const char* kSource = "source";

inline constexpr const char* kWorker = "worker";  // a value of kHostRole
// A value of kSource for an engine that workers list in their settings. kHosts names those workers.
inline constexpr const char* kWorkersLists = "lists of its hosts";
// The values of kState. An engine without that label is pending.
inline constexpr const char* kPending = "pending";
inline constexpr const char* kReady = "ready";
inline constexpr const char* kLost = "lost";

// Returns the label's value, or "" if the record has no such label.
std::string LabelOf(const docker::swarmkit::v1::Resource& record, const char* name);
// An empty value removes the label.
void SetLabel(const char* name, const std::string& value, docker::swarmkit::v1::Resource* record);

// Returns the nodes that may host the engine. If the set is empty, any node may.
std::set<std::string> HostsOf(const docker::swarmkit::v1::Resource& record);
void SetHosts(const std::set<std::string>& hosts, docker::swarmkit::v1::Resource* record);
bool MayHost(const docker::swarmkit::v1::Resource& record, const std::string& node_id);
// Removes the engine's host, so that any permitted node can claim the engine.
void Free(docker::swarmkit::v1::Resource* record);
// Whether a worker may host engines.
bool WorkerMayHostEngines(const docker::swarmkit::v1::Node& node);

}  // namespace swarm::engine_pool
