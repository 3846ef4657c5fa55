// Secrets and configs are immutable. If a stack's files change, the stack gets new objects in
// addition to the old objects. All are versions of one name, and the version deployed last is
// current.
// swarmctl and Docker's API follow the same rule, so either can update a stack that the other has
// deployed. `Object` is pb::Secret or pb::Config.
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

template <class Object>
using SpecOf = std::decay_t<decltype(std::declval<Object>().spec())>;

// Returns `name`, a dash, and ten digits of the digest of `seed`. Anyone who reads the name can
// check guesses of the seed, so the seed must not be secret.
std::string NameOfVersion(std::string_view name, std::string_view seed);

// Returns the name that the stack gives the object. Anybody can write option::kVersionOf, so it
// is trusted only if the object's own name has the form of a version of that name.
const std::string& NameInStack(const docker::swarmkit::v1::Annotations& annotations);
template <class Object>
const std::string& NameInStack(const Object& object) {
  return NameInStack(object.spec().annotations());
}

// Whether `candidate` is `name` itself, or could be a result of NameOfVersion for it.
bool IsNameOfVersion(std::string_view candidate, std::string_view name);

// Whether `secret update` or `config update` has given its name a new value. No service may newly
// use such a version.
bool IsReplaced(const docker::swarmkit::v1::Annotations& annotations);
template <class Object>
bool IsReplaced(const Object& object) {
  return IsReplaced(object.spec().annotations());
}

// Ranks objects that have the same NameInStack: only those with the highest rank are versions of
// that name. A deployer can only create names that begin with its stack's name. So a longer stack
// name outranks a shorter one, and a name that only an administrator can create outranks both.
std::size_t RankForName(const docker::swarmkit::v1::Annotations& annotations);

// Returns the current version of each name, with the version suffix removed from its name.
template <class Object>
std::vector<Object> CurrentVersions(const std::vector<Object>& all);

template <class Object>
struct VersionWrite {
  const Object* existing = nullptr;  // the object to update; null if one is to be created
  SpecOf<Object> spec;
};

// Returns the candidate writes that make `wanted` the current version of its name: an update of
// each version, the current version first, and then a creation. Try them in order until one
// succeeds. Managers hide the content of secrets, so only InvalidArgument from an update shows that
// the content differs. `all` may have objects of other names; the result points into `all`.
template <class Object>
std::vector<VersionWrite<Object>> WritesToDeploy(const std::vector<Object>& all,
                                                 const SpecOf<Object>& wanted, WallTime now);

// Returns the IDs of the secrets and configs that the services use, or would use after a rollback.
std::set<std::string> PayloadsInUse(
    const google::protobuf::RepeatedPtrField<docker::swarmkit::v1::Service>& services);

}  // namespace swarm::services
