// The specifications that plugins/releases keeps for rollbacks, for those who must not remove what
// they name.
// Threading: [any].
#pragma once

#include <functional>
#include <set>
#include <string>

#include "swarm/store.h"

namespace swarm::services {

inline constexpr const char* kReleaseKind = "swarmd.release";
inline constexpr const char* kVersionsKind = "swarmd.service-versions";

// This includes the pinned images of service/image_pins.h, which restarts need.
void ForEachKeptSpec(const Reader& reader,
                     const std::function<void(const pb::ServiceSpec& spec)>& visit);
// The IDs of their secrets and configs.
std::set<std::string> KeptPayloads(const Reader& reader);

struct ReleaseSummary {
  std::string stack;
  std::uint64_t number = 0;
  google::protobuf::Timestamp time;
  std::string author;  // the grant, or else what the client has said of itself
};
// Of all stacks, in no order.
std::vector<ReleaseSummary> KeptReleases(const Reader& reader);

}  // namespace swarm::services
