// Checks and texts that are the same under every executor.
#pragma once

#include <string>
#include <string_view>

#include "swarm/status.h"
#include "swarm/task_access.h"

namespace swarm::task_io {

Status NotRunning();

// These return InvalidArgument for a command or a path that is invalid under every executor.
Status CheckExec(const ExecOptions& options);
Status CheckPath(std::string_view path);

// Returns a command's output as one line of valid text. A long output is cut in the middle.
std::string ShortLine(std::string_view output);
// Appends the last health check's output to `error`, such as "exit code 1: no database".
std::string WithHealthOutput(std::string error, std::string_view health_output);

}  // namespace swarm::task_io
