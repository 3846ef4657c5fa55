// Reads the logs of one task from the executor's external program, one line at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "program.h"
#include "swarm/executor.h"

namespace swarm::executor_external {

// Implements LogSource::Logs, with the same arguments and result. Threading: [any].
std::shared_ptr<void> ReadLogs(const std::shared_ptr<Program>& program, const std::string& task_id,
                               bool follow, std::int64_t tail, std::int64_t since,
                               Function<void(LogLine)> line, Function<void(Status)> done);

}  // namespace swarm::executor_external
