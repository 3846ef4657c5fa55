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

// What follows "non-zero exit (N)" if the kernel has killed a process of the task for lack of
// memory. It counts such kills over the task's whole life, so they explain only an end by SIGKILL.
std::string OutOfMemoryReason(bool ended_by_kill);

}  // namespace swarm::task_io
