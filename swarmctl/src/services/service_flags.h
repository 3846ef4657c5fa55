// The flags of `service create` and `service update`, and what they make of a service's spec. A
// flag that is not given changes nothing.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/flags.h"
#include "manager/client.h"
#include "swarm/status.h"

namespace swarm::ctl {

enum class ServiceVerb : unsigned char { kCreate, kUpdate };

std::vector<FlagSpec> ServiceFlags(ServiceVerb verb);
Status ApplyServiceFlags(ServiceVerb verb, const Flags& flags, Client& client,
                         pb::ServiceSpec* spec);

// Parts of it, in files of their own.
Status ApplyContainer(const Flags& flags, pb::ContainerSpec* container);
Status ApplyResources(const Flags& flags, pb::ServiceSpec* spec);
Status ApplyPolicies(ServiceVerb verb, const Flags& flags, pb::ServiceSpec* spec);
Status ApplyMounts(const Flags& flags, pb::ContainerSpec* spec);
Status ApplyReferences(const Flags& flags, Client& client, pb::ContainerSpec* spec);
Status ApplyPublished(const Flags& flags, pb::ServiceSpec* spec);
// Fails if a flag such as --constraint has dropped an item of its list without --replace-lists.
Status CheckNothingDropped(const Flags& flags, const pb::ServiceSpec& before,
                           const pb::ServiceSpec& after);
Result<pb::PortConfig> ParsePort(std::string_view text);
// "64m", "1.5 GiB" and so on, in binary units.
Result<std::int64_t> ParseMemory(std::string_view text);
// "0.5" or "1/2" CPUs, in billionths.
Result<std::int64_t> ParseNanoCpus(std::string_view text);
Result<pb::ContainerSpec::Ulimit> ParseUlimit(std::string_view text);
Result<pb::Mount> ParseTmpfs(std::string_view text);
// "type=volume,source=data,target=/data,readonly".
Result<pb::Mount> ParseMount(std::string_view text);

}  // namespace swarm::ctl
