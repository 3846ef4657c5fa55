// The specifications that plugins/releases keeps for rollbacks. Code that removes unused objects
// must spare the objects that these specifications refer to.
// Threading: [any].
#pragma once

#include <functional>
#include <set>
#include <string>

#include "swarm/store.h"

namespace swarm::services {

inline constexpr const char* kReleaseKind = "swarmd.release";
inline constexpr const char* kVersionsKind = "swarmd.service-versions";

// Visits each specification in the history of stacks and services. Also visits a specification for
// each digest to which a service's tag is pinned (service/image_pins.h), because restarted tasks
// need those images.
void ForEachKeptSpec(const Reader& reader,
                     const std::function<void(const pb::ServiceSpec& spec)>& visit);
// Returns the IDs of the secrets and configs that the kept specifications use.
std::set<std::string> KeptPayloads(const Reader& reader);

struct ReleaseSummary {
  std::string stack;
  std::uint64_t number = 0;
  google::protobuf::Timestamp time;
  std::string author;  // the grant, or else the name that the client reported
};
// Returns the releases of all stacks, in no particular order.
std::vector<ReleaseSummary> KeptReleases(const Reader& reader);

}  // namespace swarm::services
