// Plans the return of a stack to an earlier release.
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

// "sha256:...", or an empty text.
std::string DigestIn(const std::string& image);
// Copies the stored login, unless the image is now on another registry, which must not see it.
void KeepLogin(const pb::ServiceSpec& stored, pb::ServiceSpec* spec);
// `kept` with what a rollback leaves as it is, such as the login. `stored` may be null.
pb::ServiceSpec EarlierSpec(pb::ServiceSpec kept, const pb::Service* stored);
// Empty unless `kept` had a registry login, and `spec` has none.
std::string LoginWarning(const pb::ServiceSpec& kept, const pb::ServiceSpec& spec);

struct TagDigests {
  // What each tag has last meant in the cluster, by FamiliarImage.
  std::map<std::string, std::string> by_tag;
  // Services keep their digests when a tag moves, and a rollback gives them those of its target.
  bool are_pinned = false;
};
TagDigests DigestsOfTags(const api::ListImagesResponse& images);

struct RollbackFacts {
  const Services& services;
  std::set<std::string> completed = {};  // the IDs of those whose tasks have ended with 0
  TagDigests tags = {};
  const Release* newest = nullptr;  // it says which digests the services have now
  NetworkNames networks = {};
  std::map<std::string, std::string> spared = {};  // as in ServicePlan
  std::function<Status(pb::ServiceSpec*)> set_login = nullptr;
};

Result<ServicePlan> PlanRollback(const Release& target, const RollbackFacts& facts);

// What to say after a rollback. `undone` is the failed release of the same command, or null.
std::string RollbackSummary(const Release& target, const Release* undone, bool waited);

}  // namespace swarm::rollout
