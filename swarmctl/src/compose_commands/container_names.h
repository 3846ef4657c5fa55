// Names tasks as Compose names its containers, and prints Compose's lines of progress.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cli/command.h"

namespace swarm::ctl {

// Returns the service's `container_name`, or else a name such as "shop-web-1". The task of a
// one-off job is called "shop-web-run-0123456789ab".
std::string ContainerName(const pb::Task& task);
// The same for a replica that may have no task. Replicas are numbered from 1.
std::string ContainerName(const pb::ServiceSpec& service, std::uint64_t number);

// Shows a line such as " Container shop-web-1 Started" on standard error, at once. `kind` is
// "Container", "Network", "Volume" or "Image".
void PrintProgress(Invocation& run, std::string_view kind, std::string_view name,
                   std::string_view status);

}  // namespace swarm::ctl
