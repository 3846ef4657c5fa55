// One run of the executor's program, as a process group that cannot outlive swarmd.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/child_process.h"
#include "base/fd.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::executor_external {

// Threading: [blocking], one user at a time.
class Child {
 public:
  // `environment` has entries "NAME=value". The program's output goes to `log`.
  static Result<std::unique_ptr<Child>> Start(std::vector<std::string> command,
                                              std::vector<std::string> environment, Logger log);
  Child(base::ChildProcess process, base::Fd output, base::Fd input, Logger log);
  ~Child() { SignalGroup(SIGKILL); }

  // Logs a bounded part of the pending output. If the program has exited, kills the rest of its
  // process group and returns its status as waitpid does. Do not call Poll again after that.
  std::optional<int> Poll(SteadyTime now);
  void SignalGroup(int signal) const { process_.Signal(signal); }

  pid_t pid() const { return pid_; }
  // Returns the last non-empty line of output, which often says why the program has exited.
  const std::string& last_line() const { return last_line_; }

 private:
  void ReadOutput();
  void EndLine();
  void ReportDropped();

  const pid_t pid_;
  base::ChildProcess process_;
  const base::Fd output_;
  const base::Fd input_;
  const Logger log_;
  std::string line_;
  std::string last_line_;
  SteadyTime period_began_;
  std::int64_t lines_in_period_ = 0;
};

}  // namespace swarm::executor_external
