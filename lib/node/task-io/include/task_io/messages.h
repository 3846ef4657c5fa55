// Checks and texts that are the same under every executor.
#pragma once

#include <string>
#include <string_view>

#include "swarm/status.h"
#include "swarm/task_access.h"

namespace swarm::task_io {

Status NotRunning();

// InvalidArgument for what no executor can run or find.
Status CheckExec(const ExecOptions& options);
Status CheckPath(std::string_view path);

// Appends to `error` what the last health check said, such as "exit code 1: no database". The
// result is one line of valid text. Of a long output it has the beginning and the end.
std::string WithHealthOutput(std::string error, std::string_view said);

}  // namespace swarm::task_io
