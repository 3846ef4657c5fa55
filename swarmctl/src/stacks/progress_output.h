// Sends all that a part of a command prints to standard error, where Compose shows its progress.
#pragma once

#include <string_view>

#include "cli/command.h"

namespace swarm::ctl {

// With `--progress quiet`, only warnings remain. The destructor hands everything over to `outer`.
class ProgressOutput {
 public:
  explicit ProgressOutput(Invocation& outer) : ProgressOutput(outer, outer.flags) {}
  ProgressOutput(Invocation& outer, Flags flags);
  ProgressOutput(const ProgressOutput&) = delete;
  ProgressOutput& operator=(const ProgressOutput&) = delete;
  ~ProgressOutput();

  Invocation& run() { return run_; }

 private:
  void Show(std::string_view out, std::string_view err);

  Invocation& outer_;
  Environment environment_;
  Invocation run_;
};

}  // namespace swarm::ctl
