#include "streams/exec_command.h"

#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <future>
#include <optional>
#include <string>
#include <utility>

#include "cli/registration.h"
#include "run.h"
#include "streams/local_terminal.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::ctl {

std::vector<FlagSpec> ExecFlags() {
  return {{"interactive", 'i', FlagKind::kBool, "", "Pass standard input to the command"},
          {"tty", 't', FlagKind::kBool, "", "Give the command a terminal"},
          {"env", 'e', FlagKind::kRepeated, "",
           "Set a variable: NAME=value, or NAME to pass its value from this shell"},
          {"user", 'u', FlagKind::kString, "",
           "User or user:group to run as (default: the task's user)"},
          {"workdir", 'w', FlagKind::kString, "",
           "Working directory (default: the task's working directory)"}};
}

Result<StreamRequest::Exec> ExecOf(Invocation& run) {
  StreamRequest::Exec exec;
  exec.mutable_command()->Assign(run.arguments.begin() + 1, run.arguments.end());
  for (const std::string& variable : run.flags.Strings("env")) {
    if (variable.contains('=')) {
      exec.add_env(variable);
    } else if (const char* value = std::getenv(variable.c_str())) {
      exec.add_env(variable + "=" + value);
    } else {
      run.Warn("--env " + variable + " is left out: this shell has no such variable");
    }
  }
  exec.set_user(run.flags.String("user"));
  exec.set_working_dir(run.flags.String("workdir"));
  exec.set_standard_input(run.flags.Bool("interactive"));
  // Refuse piped input with a TTY: a TTY cannot pass on the end of the input, so the command would
  // wait forever.
  if (run.flags.Bool("tty") && exec.standard_input() && isatty(STDIN_FILENO) == 0) {
    return Status(Code::kInvalidArgument,
                  "standard input is not a terminal\n"
                  "hint: leave out -t to give the command a file or a pipe");
  }
  return exec;
}

Status ExecInTask(Invocation& run, const std::string& task_id, StreamRequest::Exec exec,
                  const std::function<void()>& on_interrupt,
                  const std::function<Status()>& on_delay) {
  StreamRequest first;
  *first.mutable_exec() = std::move(exec);
  first.set_task_id(task_id);
  const bool interactive = first.exec().standard_input();
  std::optional<LocalTerminal> terminal;
  if (run.flags.Bool("tty")) {
    terminal.emplace();
    *first.mutable_exec()->mutable_terminal() = LocalTerminalSize();
  }
  run.Flush();
  SWARM_ASSIGN_OR_RETURN(const auto call, TaskCall::Open(run.client, swarmd::v1::TaskStreams::kExec,
                                                         std::move(first)));
  // Until the command has started, Ctrl-C ends swarmctl, unless `on_delay` handles it.
  while (on_delay && !call->Wait(std::chrono::milliseconds(500))) SWARM_RETURN_IF_ERROR(on_delay());
  SWARM_RETURN_IF_ERROR(call->Next().status());
  if (terminal && interactive) terminal->MakeRaw();

  const auto send = [&] {
    return call->SendFrom(interactive ? STDIN_FILENO : -1, terminal ? terminal->resized() : -1,
                          [&] {
                            StreamRequest request;
                            *request.mutable_resize() = terminal->TakeSize();
                            call->Send(std::move(request));
                          });
  };
  std::optional<int> exit_code;
  const auto receive = [&](const StreamResponse& response) {
    if (response.end_of_output()) exit_code = response.exit_code();
    if (base::WriteAll(response.standard_error() ? STDERR_FILENO : STDOUT_FILENO,
                       response.data())) {
      return Status::Ok();
    }
    // The reader has closed the pipe, as `head` does.
    if (errno == EPIPE) exit_code = 128 + SIGPIPE;
    return SystemError("cannot write the command's output");
  };
  auto exchange = std::async(on_interrupt ? std::launch::async : std::launch::deferred,
                             [&] { return call->Exchange(send, receive); });
  while (exchange.wait_for(std::chrono::milliseconds(100)) == std::future_status::timeout) {
    if (run.environment.pause(Duration::zero())) continue;
    on_interrupt();
    break;
  }
  const Status status = exchange.get();
  if (exit_code) {
    run.exit_code = *exit_code >= 0 && *exit_code <= kFailure ? *exit_code : kFailure;
    return Status::Ok();
  }
  // Start a new line, because the cursor is wherever the command left it.
  if (terminal) run.err += "\n";
  return status.ok() ? Status(Code::kInternal, "the node did not report the command's exit code")
                     : status;
}

namespace {

Status RunExec(Invocation& run) {
  if (run.arguments.size() < 2) {
    return run.Misused(run.arguments.empty() ? "name a task or a service, and a command"
                                             : "name a command, such as: -- sh");
  }
  SWARM_ASSIGN_OR_RETURN(StreamRequest::Exec exec, ExecOf(run));
  SWARM_ASSIGN_OR_RETURN(const pb::Task task, FindTaskToEnter(run, run.arguments[0]));
  return ExecInTask(run, task.id(), std::move(exec));
}

Command ExecCommand() {
  Command command{"exec",
                  {},
                  "<task|service> -- <command> [argument...]",
                  "Run a command in a task",
                  ExecFlags(),
                  {},
                  RunExec,
                  Completes::kServices};
  command.about =
      "Name a task by its ID or as service.slot. A service name selects its running task with the\n"
      "lowest slot. The exit code is the command's, or 255 if swarmctl fails. The command is "
      "killed\n"
      "if swarmctl exits first.";
  command.words_before_command = 1;
  return command;
}

const RegisteredCommand kExecCommand(ExecCommand);

}  // namespace
}  // namespace swarm::ctl
