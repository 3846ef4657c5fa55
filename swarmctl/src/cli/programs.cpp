#include "cli/programs.h"

#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include "output/words.h"

namespace swarm::ctl {
namespace {

Status CannotRun(const Program& program, int error) {
  if (error == ENOENT) return {Code::kNotFound, program.command[0] + " is not installed"};
  return {Code::kFailedPrecondition,
          "cannot run " + program.command[0] + ": " + ToLower(std::strerror(error))};
}

}  // namespace

Result<base::ChildProcess> StartProgram(Invocation& run, const Program& program, int out, int err) {
  if (!run.environment.runs_programs) return CannotRun(program, ENOENT);
  const base::Fd input = program.input_file < 0
                             ? base::MemoryFile(program.input)
                             : base::Fd(fcntl(program.input_file, F_DUPFD_CLOEXEC, 0));
  if (!input) return CannotRun(program, errno);
  // Flush first, because the program may write to the same terminal.
  run.Flush();
  base::ChildProcess child = base::Spawn({.command = program.command,
                                          .environment = program.variables,
                                          .descriptors = {input.get(), out, err},
                                          .search_path = true,
                                          .inherits_environment = true});
  if (!child) return CannotRun(program, errno);
  return child;
}

Status FinishProgram(Invocation& run, const Program& program, base::ChildProcess& child) {
  std::optional<Duration> limit = run.client.TimeLeft();
  const bool own_limit = program.timeout && (!limit || *program.timeout < *limit);
  if (own_limit) limit = program.timeout;
  auto left = limit ? std::chrono::ceil<std::chrono::milliseconds>(*limit) : base::kNoTimeout;
  constexpr std::chrono::milliseconds kTick(100);
  while (program.while_running && left > kTick && !child.AwaitEnd(kTick)) {
    if (limit) left -= kTick;
    program.while_running();
  }
  const std::optional<int> status = child.Wait(left);
  const std::string& name = program.command[0];
  if (!status && own_limit) {
    return {Code::kFailedPrecondition,
            name + " did not finish within " + gotext::FormatDuration(*limit)};
  }
  if (!status) return {Code::kDeadlineExceeded, name + " did not finish in time"};
  if (*status == 0) return Status::Ok();
  return {Code::kFailedPrecondition,
          WIFEXITED(*status)
              ? name + " ended with exit code " + std::to_string(WEXITSTATUS(*status))
              : name + " was killed by signal " + std::to_string(WTERMSIG(*status))};
}

ProgramOutput CaptureProgram(Invocation& run, const Program& program, bool show_errors) {
  const base::Fd out = base::MemoryFile();
  const base::Fd err = base::MemoryFile();
  if (!out || !err) return {CannotRun(program, errno), "", ""};
  auto child = StartProgram(run, program, out.get(), show_errors ? STDERR_FILENO : err.get());
  if (!child.ok()) return {child.status(), "", ""};
  Status status = FinishProgram(run, program, *child);
  return {std::move(status), base::ReadMemoryFile(out, program.max_output),
          base::ReadMemoryFile(err, program.max_output)};
}

std::string EnvironmentVariable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return value != nullptr ? value : "";
}

}  // namespace swarm::ctl
