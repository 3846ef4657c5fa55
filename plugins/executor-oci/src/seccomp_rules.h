// How Docker's default seccomp profile differs from the profile that the Linux distribution ships.
// `rules` is the array `syscalls`. Both functions throw if a member has the wrong type.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

namespace swarm::executor_oci {

// Adapts the distribution's profile, which is in Docker's format. This may also allow more calls.
void ReplaceWithDockersRules(nlohmann::json* rules);

// Adapts any profile that is in the runtime's format. This only narrows the rules that allow calls.
void DenyWhatDockerDenies(const std::vector<std::string>& capabilities, nlohmann::json* rules);

}  // namespace swarm::executor_oci
