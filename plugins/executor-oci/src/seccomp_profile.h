// Turns seccomp profiles in Docker's format into the object `linux.seccomp` of the runtime
// specification, which has no rules that depend on capabilities, architecture or kernel.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"

namespace swarm::executor_oci {

inline constexpr std::size_t kLargestSeccompProfile = 1 << 20;

// `capabilities`: of the container, such as "CAP_SYS_ADMIN". Returns JSON. InvalidArgument says
// what is wrong with the profile.
Result<std::string> CustomSeccomp(std::string_view profile,
                                  const std::vector<std::string>& capabilities);

// The same for the distribution's profile. It is made for containers that run containers, so this
// also denies what Docker's profile denies: new namespaces, mounts, the kernel's keys and more.
Result<std::string> DefaultSeccomp(std::string_view profile,
                                   const std::vector<std::string>& capabilities);

}  // namespace swarm::executor_oci
