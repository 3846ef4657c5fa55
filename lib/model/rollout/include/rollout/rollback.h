// Plans the rollback of a stack to an earlier release.
// Threading: [any]; pure functions.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "rollout/history.h"
#include "rollout/plan.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::rollout {

// Returns the image's digest, "sha256:...", or "" if it has none.
std::string DigestIn(const std::string& image);
// Copies the stored registry login into `spec`, unless the image is on another registry, which must
// not receive that login.
void KeepLogin(const pb::ServiceSpec& stored, pb::ServiceSpec* spec);
// Returns the specification that a rollback writes: `kept`, from the target release, with the parts
// of the current service `stored` that a rollback preserves, such as the registry login.
// `stored` may be null.
pb::ServiceSpec EarlierSpec(pb::ServiceSpec kept, const pb::Service* stored);
// Returns a warning if `kept` had a registry login and `spec` has none, and otherwise "".
std::string LoginWarning(const pb::ServiceSpec& kept, const pb::ServiceSpec& spec);

struct TagDigests {
  // The digest to which each tag last resolved in the cluster, keyed by FamiliarImage.
  std::map<std::string, std::string> by_tag;
  // If true, services keep their digests when a tag moves, and a rollback gives them the digests of
  // its target release. False if the leader lacks the plugin images.
  bool are_pinned = false;
  bool has_nodes_without_pins = false;  // Docker Engines ignore pins
};
TagDigests DigestsOfTags(const api::ListImagesResponse& images);

struct RollbackFacts {
  const Services& services;
  std::set<std::string> completed = {};  // the IDs of services whose tasks have exited with 0
  TagDigests tags = {};
  // The newest release records which digests the services have now.
  const Releases* history = nullptr;
  NetworkNames names = {};  // the names of networks and nodes, by ID
  std::function<Status(pb::ServiceSpec*)> set_login = nullptr;
};

Result<ServicePlan> PlanRollback(const Release& target, const RollbackFacts& facts);

// Returns the text shown after a rollback. `undone` is the same command's failed release, or null.
std::string RollbackSummary(const Release& target, const Release* undone, bool waited);

}  // namespace swarm::rollout
