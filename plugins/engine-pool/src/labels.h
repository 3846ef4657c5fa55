// The cluster has one object of the kind "engine" for each engine. Its name is the address; its
// labels say which node runs its worker, and how it is.
#pragma once

#include <set>
#include <string>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::engine_pool {

inline constexpr const char* kKind = "engine";
inline constexpr const char* kKindText = "Docker Engines that are known by their addresses";

inline constexpr const char* kHost = "host";           // node ID; none: nobody has it yet
inline constexpr const char* kClaim = "claim";         // new each time that a host takes it
inline constexpr const char* kHostRole = "host-role";  // "worker", or none for a manager
inline constexpr const char* kHosts = "hosts";  // who may have it, separated by commas; none: all
inline constexpr const char* kState = "state";
inline constexpr const char* kReason = "reason";
inline constexpr const char* kEngine = "engine";  // its own ID, which outlives its address
inline constexpr const char* kNode = "node";      // its node ID in the cluster
inline constexpr const char* kSource = "source";  // whose list it is from; none: a person added it

inline constexpr const char* kWorker = "worker";  // of kHostRole
// Of kSource: `hosts` are the workers whose lists name it.
inline constexpr const char* kWorkersLists = "lists of its hosts";
// Of kState; without one an engine is pending.
inline constexpr const char* kPending = "pending";
inline constexpr const char* kReady = "ready";
inline constexpr const char* kLost = "lost";

// Label of a worker's node that lets it host engines, with the value "true".
inline constexpr const char* kMayHost = "swarm.engine-host";

// Empty if there is none.
std::string LabelOf(const docker::swarmkit::v1::Resource& record, const char* name);
// An empty value removes the label.
void SetLabel(const char* name, const std::string& value, docker::swarmkit::v1::Resource* record);

// The nodes that the record names; empty: all may host it.
std::set<std::string> HostsOf(const docker::swarmkit::v1::Resource& record);
void SetHosts(const std::set<std::string>& hosts, docker::swarmkit::v1::Resource* record);
bool MayHost(const docker::swarmkit::v1::Resource& record, const std::string& node_id);
// Takes the engine from its host.
void Free(docker::swarmkit::v1::Resource* record);
// Whether a worker may host engines.
bool IsAllowed(const docker::swarmkit::v1::Node& node);

}  // namespace swarm::engine_pool
