// A deployer's limits, and how much of them its stacks use.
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

// Returns FailedPrecondition if `spec` would raise the usage of the caller's stacks and leave it
// above a limit of the grant. `spec` is a new service, or replaces the stored service of the same
// name. Only deployers have limits.
Status CheckQuota(const Caller& caller, const Reader& objects, const pb::ServiceSpec& spec);

// Returns the limits of a new deployer.
Limits DefaultLimits();
// Applies `changes` to `limits`. The value "none" removes a limit. An InvalidArgument error
// explains the syntax.
Status ChangeLimits(const Limits& changes, Limits* limits);

// The store does not know the usage of these two resources, so the code that checks their limits
// measures it.
inline constexpr char kImages[] = "images";
inline constexpr char kStreams[] = "streams";
// Returns nullopt if the grant has no such limit.
std::optional<double> LimitOf(const swarmd::v1::Grant& grant, const std::string& resource);
// Returns an error that names the refused usage, the limit and the remedy.
Status OverLimit(const std::string& grant, const std::string& resource, double wanted, double limit,
                 const std::string& network = "");

// Adds the usage and the limit of each resource to `out`. `measured` has the usage of images and
// streams.
void DescribeQuotas(const swarmd::v1::Grant& grant, const Reader& objects,
                    const std::map<std::string, double>& measured,
                    swarmd::v1::GetGrantResponse* out);

}  // namespace swarm::access
