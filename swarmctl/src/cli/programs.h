// Runs other programs of the machine, such as builders and credential helpers. No shell is used.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "base/child_process.h"
#include "cli/command.h"

namespace swarm::ctl {

struct Program {
  std::vector<std::string> command;         // its first word is looked for in PATH
  std::vector<std::string> variables = {};  // "NAME=value", in addition to those of swarmctl
  std::string input = {};                   // its standard input
  std::optional<Duration> timeout = {};     // --timeout applies too
  std::string input_file = {};              // in place of `input`
  std::size_t max_output = 1 << 20;         // for CaptureProgram
};

// Starts the program with these descriptors as its standard output and error. Returns NotFound if
// it is not installed.
Result<pid_t> StartProgram(Invocation& run, const Program& program, int out, int err);
// Waits for it, and returns an error unless it ends with 0. After a timeout it is killed.
Status FinishProgram(Invocation& run, const Program& program, pid_t child);

struct ProgramOutput {
  Status status;
  std::string out;
  std::string err;
};
// Runs it and keeps the beginning of what it prints. With `show_errors`, its standard error is
// that of swarmctl.
ProgramOutput CaptureProgram(Invocation& run, const Program& program, bool show_errors = false);

// swarmctl's environment variables, in which these are added or replaced.
std::vector<std::string> EnvironmentWith(const std::vector<std::string>& variables);
// The value of one of swarmctl's environment variables, or an empty text.
std::string EnvironmentVariable(const std::string& name);

}  // namespace swarm::ctl
