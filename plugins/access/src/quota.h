// A deployer's limits, and what its stacks use of them.
// Threading: [any]; functions without side effects.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "kit/caller.h"
#include "swarm/store.h"
#include "swarmd/v1/grants.pb.h"

namespace swarm::access {

using Limits = google::protobuf::Map<std::string, std::string>;

// FailedPrecondition if the caller's stacks would be above a limit of its grant, and use more than
// they do now. `spec` is new, or replaces the stored service of its name. Only deployers have
// limits.
Status CheckQuota(const Caller& caller, const Reader& objects, const pb::ServiceSpec& spec);

// The limits of a new deployer.
Limits DefaultLimits(const Reader& objects);
// Sets those of `changes`, of which "none" removes one. InvalidArgument says how they are written.
Status ChangeLimits(const Limits& changes, Limits* limits);

// The store does not know the use of these two, so their callers measure it.
inline constexpr char kImages[] = "images";
inline constexpr char kStreams[] = "streams";
// Nothing if the grant has no such limit.
std::optional<double> LimitOf(const swarmd::v1::Grant& grant, const std::string& resource);
// Names the use that was refused, the limit and the cure.
Status OverLimit(const std::string& grant, const std::string& resource, double wanted, double limit,
                 const std::string& network = "");

// Adds the use and the limit of each resource. `measured` has the use of images and streams.
void DescribeQuotas(const swarmd::v1::Grant& grant, const Reader& objects,
                    const std::map<std::string, double>& measured,
                    swarmd::v1::GetGrantResponse* out);

}  // namespace swarm::access
