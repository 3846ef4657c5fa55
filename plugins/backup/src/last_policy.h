// Stores the backup labels of a removed service, so that they still apply to its volumes.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "stored.h"

namespace swarm::backup {

// Returns the service's former version if the event removes the service or one of its mounts.
// Otherwise returns null.
std::shared_ptr<const pb::Service> FormerUserIn(const Event& event);
// Returns whether KeepLastPolicy may have anything to write.
bool ChangesLastPolicies(const Reader& store, const pb::Service& removed);
Status KeepLastPolicy(Transaction& tx, const pb::Service& removed);
// Returns a spec with only the labels that KeepLastPolicy stored for the volume. It has no labels
// if the cluster's default policy applies to the volume.
pb::ServiceSpec LastPolicyOf(const Reader& store, const std::string& volume);

}  // namespace swarm::backup
