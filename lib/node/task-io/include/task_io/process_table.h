// Describes a task's processes as ps(1) does, without running a program in the task.
#pragma once

#include <string>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::task_io {

// A row of columns for each process.
using ProcessTable = std::vector<std::vector<std::string>>;

// Returns the titles of `ps -ef`.
std::vector<std::string> UsualProcessTitles();

// `titles` are those of `ps -ef` or `ps aux`. The rows are sorted by process ID, and lack processes
// that have exited. [blocking]: a command line cannot be read while its process hangs in the
// kernel.
ProcessTable ReadProcessTable(const std::vector<std::string>& titles, std::vector<int> pids,
                              WallTime now);

// For a Controller whose processes may be on another machine, in place of
// TaskProcesses::ListProcesses. The rules of swarm/task_access.h apply.
class SWARM_EXPORT ProcessTableSource {
 public:
  virtual ~ProcessTableSource() = default;
  // The columns are those of UsualProcessTitles.
  virtual void DescribeProcesses(Function<void(Result<ProcessTable>)> done) noexcept = 0;
};

}  // namespace swarm::task_io
