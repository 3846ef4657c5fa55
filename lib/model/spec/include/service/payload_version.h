// Secrets and configs never change their content. A stack whose files have other content gets new
// objects beside the old ones. These are versions of one name, and the one that was deployed last
// is current. swarmctl and Docker's API follow the same rule, so either can follow the other.
// `Object` is pb::Secret or pb::Config.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "swarm/runtime.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::services {

inline constexpr const char* kVersionOfLabel = "swarm.version-of";
inline constexpr const char* kDeployedLabel = "swarm.version-deployed";

template <class Object>
using SpecOf = std::decay_t<decltype(std::declval<Object>().spec())>;

// Returns `name`, a dash, and ten digits of the digest of `seed`. Whoever reads the name can check
// guesses of the seed, so that must be no secret.
std::string NameOfVersion(std::string_view name, std::string_view seed);

// The name that the stack gives the object. Anybody can write a label, so it counts only if the
// object's own name is that of such a version.
const std::string& NameInStack(const docker::swarmkit::v1::Annotations& annotations);
template <class Object>
const std::string& NameInStack(const Object& object) {
  return NameInStack(object.spec().annotations());
}

// Of the objects with one name in their stacks, only those with the highest claim are its versions.
// A deployer's names begin with their stack. So a longer stack goes before a shorter one, and a
// name that only an administrator can have given goes before both.
std::size_t ClaimToName(const docker::swarmkit::v1::Annotations& annotations);

// The current version of each name, renamed to that name.
template <class Object>
std::vector<Object> CurrentVersions(const std::vector<Object>& all);

template <class Object>
struct VersionWrite {
  const Object* existing = nullptr;  // the object to update; null if one is to be created
  SpecOf<Object> spec;
};

// The writes that could make `wanted` the current version of its name: an update of each version,
// the current one first, and then a creation. The first whose object has the wanted content is
// right, and otherwise the last. Managers hide the content of secrets, so only InvalidArgument for
// an update shows that it differs. `all` may have objects of other names; the result points into
// it.
template <class Object>
std::vector<VersionWrite<Object>> WritesToDeploy(const std::vector<Object>& all,
                                                 const SpecOf<Object>& wanted, WallTime now);

// The IDs of the secrets and configs that the services use, or would use after a rollback.
std::set<std::string> PayloadsInUse(
    const google::protobuf::RepeatedPtrField<docker::swarmkit::v1::Service>& services);

}  // namespace swarm::services
