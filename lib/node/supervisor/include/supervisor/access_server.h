// Runs commands in a task and copies its files, at the executor's request. This is the supervisor's
// side of access_protocol.h.
#pragma once

#include <string>

#include "supervisor/workload.h"

namespace swarm::supervisor {

// Returns a non-blocking listening socket. On failure, the result is empty and errno is set.
base::Fd ListenForAccess(const std::string& folder);

// The path of swarm-copy, which lies beside the running program.
std::string FindCopyProgram();

// Serves one connection, and exits. Runs in a process that the supervisor has forked.
[[noreturn]] void ServeAccess(int connection, const Plan& plan, Workload& workload,
                              const std::string& copy_program);

}  // namespace swarm::supervisor
