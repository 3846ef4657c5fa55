// Scaling down deletes the tasks of a slot, but not its data. A record for each such service keeps
// the hostnames of the removed slots, so that their tasks get the same hostnames, and find their
// data, if the service is scaled up again.
// Threading: [any].
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "swarm/component.h"

namespace swarm::orchestrator {

Status SaveHostname(Transaction& tx, const Task& task);
// Returns "" if no hostname is saved.
std::string SavedHostname(const Reader& reader, const std::string& service_id, std::uint64_t slot);
std::vector<std::string> ServicesWithSavedHostnames(const Reader& reader);
// [loop] If the write fails, the next leader tries again.
void ForgetHostnames(ComponentContext& context, const std::string& service_id);

}  // namespace swarm::orchestrator
