// How Docker's default seccomp profile differs from the distribution's. `rules` is the array
// `syscalls`. Both functions throw if a member has the wrong type.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

namespace swarm::executor_oci {

// For the distribution's profile, in Docker's format. This also allows calls.
void ReplaceWithDockersRules(nlohmann::json* rules);

// For any profile, in the runtime's format. This only narrows rules that allow something.
void DenyWhatDockerDenies(const std::vector<std::string>& capabilities, nlohmann::json* rules);

}  // namespace swarm::executor_oci
