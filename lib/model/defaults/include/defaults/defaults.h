// Which set of default behaviours a cluster has. The sets are called "defaults 1" to "defaults 3".
// docs/reference/compatibility.md lists the differences.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "swarm/store.h"

namespace swarm::defaults {

inline constexpr int kNewestDefaults = 3;
// The cluster's label for defaults 3 and later. The older label swarm.version, which selects
// defaults 1 or 2, stays at 2, because a manager of release 0.2.0 reads any other value as 1, and
// would run containers as processes.
inline constexpr std::string_view kDefaultsLabel = "swarm.defaults";

// The engine label in which an agent reports the version of swarmd.
inline constexpr std::string_view kAgentVersionLabel = "swarm.agent-version";

// Returns the number of the cluster's set of defaults, or 1 if `cluster` is null.
int DefaultsOf(const pb::Cluster* cluster);
int DefaultsOf(const Reader& store);
// Like the overload above, for code that runs on a node and has no cluster object. `node` is the
// copy that the agent receives from its manager and passes to Executor::Configure.
int DefaultsOf(const pb::Node& node);

// Sets the labels that select the defaults of a new cluster. `version` comes from the YAML file of
// the manager that creates it.
void SetInitialDefaults(int version, pb::Cluster* cluster);
// Writes the defaults into the copy of a node that its agent gets. That copy is never stored.
void SetDefaults(int defaults, pb::Node* node);

// Whether tasks wait for their local volumes, whether an image's VOLUME belongs to the task's slot,
// and whether the mounts of a Compose project are adapted to the cluster.
constexpr bool KeepsData(int defaults) { return defaults >= 3; }

// Whether a task keeps running while its successor finds no node or fails during a drain, and
// whether start-first falls back to stop-first if both tasks do not fit.
constexpr bool WaitsForSuccessors(int defaults) { return defaults >= 3; }

// Whether a restarted task has the definition, the image and the hostname of the task before it.
constexpr bool RestartsTheSameTask(int defaults) { return defaults >= 3; }

// Whether the keys of a Compose file follow Compose's semantics where Docker Swarm's differ.
constexpr bool FollowsCompose(int defaults) { return defaults >= 3; }

// Whether a container's tmpfs has the mode of the folder that it covers, and not 1777.
constexpr bool InheritsTmpfsMode(int defaults) { return defaults >= 3; }

// Whether registry lookups by Docker's client are refused for tags that were loaded into the
// cluster. The client would otherwise pin such a tag to the digest of the registry's image.
constexpr bool KeepsLoadedTags(int defaults) { return defaults >= 3; }

// Whether `docker ps` at a manager's own sockets leaves out the tasks of other nodes.
constexpr bool ListsOnlyOwnContainers(int defaults) { return defaults >= 3; }

// Whether the AppArmor profile also applies to containers with bind mounts or added capabilities.
constexpr bool ConfinesEveryContainer(int defaults) { return defaults >= 3; }

// Whether a new grant with the role deployer gets default limits.
constexpr bool LimitsDeployers(int defaults) { return defaults >= 3; }

// Whether an admission plugin can also refuse the changes that automation makes.
constexpr bool AdmitsAutomation(int defaults) { return defaults >= 3; }

// Whether a node is down as soon as its machine is known to be off, and whether the time until a
// node is down counts towards the restart delay of its tasks.
constexpr bool ReplacesDeadMachinesEarly(int defaults) { return defaults >= 3; }

// Whether only services that name an executor may run without their image. Switching from defaults
// 1 to 3 does not enable this rule, so existing processes keep running. `cluster` may be null.
bool RequiresImages(const pb::Cluster* cluster);
bool ClusterRequiresImages(const Reader& store);

// Whether the node is a Docker Engine, or a swarmd that does not know the newest defaults. False if
// the node has no description, for example because it runs no agent.
bool PredatesDefaults(const pb::Node& node);
// Fails if PredatesDefaults is true for a node that is a manager, or is about to become a manager.
Status CheckManagerKnowsDefaults(const pb::Node& node);

}  // namespace swarm::defaults
