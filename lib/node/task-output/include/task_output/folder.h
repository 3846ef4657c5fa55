// Optional for a Controller: its task's output is a folder of files as log_records.h reads them.
// The agent searches them itself, and moves the folder away before it removes the task.
#pragma once

#include <string>

#include "swarm/export.h"

namespace swarm::task_output {

class SWARM_EXPORT OutputFolder {
 public:
  virtual ~OutputFolder() = default;
  // [any]
  virtual std::string OutputPath() const noexcept = 0;
};

}  // namespace swarm::task_output
