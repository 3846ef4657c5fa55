// Runs other programs of the machine, such as builders and credential helpers. No shell is used.
#pragma once

#include <functional>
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
  // The program's time limit. If --timeout expires earlier, it ends the program too.
  std::optional<Duration> timeout = {};
  int input_file = -1;  // an open file to use in place of `input`; the program shares its position
  // The most bytes that CaptureProgram returns of stdout, and of stderr.
  std::size_t max_output = 1 << 20;
  // FinishProgram calls it ten times a second, so that it can show progress. May be null.
  std::function<void()> while_running = nullptr;
};

// Starts the program with these descriptors as its standard output and error. Returns NotFound if
// it is not installed.
Result<base::ChildProcess> StartProgram(Invocation& run, const Program& program, int out, int err);
// Waits for the program, and returns an error unless it exits with 0. Kills it after a timeout.
Status FinishProgram(Invocation& run, const Program& program, base::ChildProcess& child);

struct ProgramOutput {
  Status status;
  std::string out;
  std::string err;
};
// Runs the program and captures up to `max_output` bytes of its output. With `show_errors`, its
// standard error goes to swarmctl's instead.
ProgramOutput CaptureProgram(Invocation& run, const Program& program, bool show_errors = false);

// Returns the value of an environment variable, or "" if it is not set.
std::string EnvironmentVariable(const std::string& name);

}  // namespace swarm::ctl
