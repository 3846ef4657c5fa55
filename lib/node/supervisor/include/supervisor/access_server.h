// The supervisor's side of access_protocol.h.
#pragma once

#include <string>

#include "supervisor/workload.h"

namespace swarm::supervisor {

// The socket does not block. If it cannot be made, the result is empty and errno is set.
base::Fd ListenForAccess(const std::string& folder);

// The path of swarm-copy, which lies beside the running program.
std::string FindCopyProgram();

// In a forked process of the supervisor: serves one connection, and exits.
[[noreturn]] void ServeAccess(int connection, const Plan& plan, Workload& workload,
                              const std::string& copy_program);

}  // namespace swarm::supervisor
