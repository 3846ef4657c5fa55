#include "streams/exec_command.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "base/foreign_texts.h"
#include "cli/errors.h"
#include "cli/registration.h"
#include "jobs/one_off.h"
#include "model/service.h"
#include "run.h"
#include "streams/local_terminal.h"
#include "streams/task_choice.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::ctl {

namespace {

enum class InputKind : std::uint8_t { kNone, kTerminal, kData };

InputKind KindOfInput() {
  // If the input was closed, its number may belong to one of this program's own descriptors.
  const int flags = fcntl(STDIN_FILENO, F_GETFD);
  if (flags < 0 || (flags & FD_CLOEXEC) != 0) return InputKind::kNone;
  if (isatty(STDIN_FILENO) != 0) return InputKind::kTerminal;
  struct stat input{};
  struct stat null{};
  const bool is_null = fstat(STDIN_FILENO, &input) == 0 && stat("/dev/null", &null) == 0 &&
                       S_ISCHR(input.st_mode) && input.st_rdev == null.st_rdev;
  return is_null ? InputKind::kNone : InputKind::kData;
}

// As in Compose, the command gets the input, and a terminal if the user is at one.
Status ChooseStreams(const Flags& flags, StreamRequest::Exec* exec) {
  if (flags.Given("tty") && flags.Given("no-tty") && flags.Bool("tty") == flags.Bool("no-tty"))
    return Bad("--tty and --no-tty exclude each other");
  const bool is_detached = flags.Bool("detach");
  const bool wants_input =
      !is_detached && (!flags.Given("interactive") || flags.Bool("interactive"));
  const InputKind input = wants_input ? KindOfInput() : InputKind::kNone;
  bool has_terminal = !is_detached && input != InputKind::kData && isatty(STDOUT_FILENO) != 0 &&
                      isatty(STDIN_FILENO) != 0;
  if (flags.Given("tty")) has_terminal = flags.Bool("tty");
  if (flags.Given("no-tty")) has_terminal = !flags.Bool("no-tty");
  // A terminal cannot pass on the end of the input, so the command would wait forever.
  const bool awaits_input =
      input != InputKind::kNone || (wants_input && flags.Given("interactive"));
  if (has_terminal && awaits_input && input != InputKind::kTerminal) {
    return Bad(
        "standard input is not a terminal\n"
        "hint: leave out -t to give the command a file or a pipe, or add --interactive=false");
  }
  exec->set_standard_input(input != InputKind::kNone);
  if (has_terminal) *exec->mutable_terminal() = LocalTerminalSize();
  return Status::Ok();
}

Status ExecDetached(Invocation& run, const pb::Task& task, StreamRequest::Exec exec) {
  StreamRequest first;
  first.set_task_id(task.id());
  auto& words = *exec.mutable_command();
  *words.Add() = jobs::kDetachProgram;
  std::rotate(words.begin(), words.end() - 1, words.end());
  *first.mutable_exec() = std::move(exec);
  SWARM_ASSIGN_OR_RETURN(const auto call, TaskCall::Open(run.client, swarmd::v1::TaskStreams::kExec,
                                                         std::move(first)));
  bool is_unknown = false;
  const Status status = call->Exchange(Status::Ok, [&is_unknown](const StreamResponse& response) {
    is_unknown = is_unknown || response.exit_code() != 0;
    return Status::Ok();
  });
  if (!is_unknown && !foreign::Says(status.message(), foreign::Phrase::kCannotDetach))
    return status;
  return {Code::kUnimplemented,
          "the node of task " + task.id() + " is too old for --detach: upgrade swarmd there"};
}

// The managers and the node have checked the task's rights, and no command gets more.
Status CheckPrivileged(const pb::Task& task) {
  if (model::Of(task).Value(option::kPrivileged)) return Status::Ok();
  return {Code::kFailedPrecondition,
          "--privileged cannot give a command more rights than service " + model::Of(task).name() +
              " has\nhint: use `--user root`, give the service `privileged: true`, or start a new "
              "container with `run --cap-add`"};
}

}  // namespace

std::vector<FlagSpec> CommandFlags() {
  return {{"interactive", 'i', FlagKind::kBool, "true", "Pass standard input to the command"},
          {"tty", 't', FlagKind::kBool, "",
           "Give the command a terminal (default: if input and output are terminals)"},
          {.name = "no-tty",
           .shorthand = 'T',
           .kind = FlagKind::kBool,
           .default_text = "",
           .help = "Give the command no terminal",
           .aliases = {"no-TTY"}},
          {"detach", 'd', FlagKind::kBool, "", "Leave the command running in the background"},
          {"env", 'e', FlagKind::kRepeated, "",
           "Set a variable: NAME=value, or NAME to pass its value from this shell"},
          {"user", 'u', FlagKind::kString, "",
           "User or user:group to run as (default: the task's user)"},
          {"workdir", 'w', FlagKind::kString, "",
           "Working directory (default: the task's working directory)"}};
}

std::vector<FlagSpec> ExecFlags() {
  std::vector<FlagSpec> out = CommandFlags();
  out.push_back(IndexFlag());
  out.push_back({"privileged", 0, FlagKind::kBool, "", "Fail unless the task is privileged"});
  return out;
}

Result<StreamRequest::Exec> ExecOf(Invocation& run, const variables::Lookup& lookup) {
  StreamRequest::Exec exec;
  exec.mutable_command()->Assign(run.arguments.begin() + 1, run.arguments.end());
  for (const std::string& variable : run.flags.Strings("env")) {
    if (variable.starts_with('=')) return Bad("write a variable as NAME=VALUE");
    if (variable.contains('=')) {
      exec.add_env(variable);
    } else if (const char* value = std::getenv(variable.c_str())) {
      exec.add_env(variable + "=" + value);
    } else if (const auto of_project = lookup ? lookup(variable) : std::nullopt) {
      exec.add_env(variable + "=" + *of_project);
    } else {
      run.Warn("--env " + variable + " is left out: this shell has no such variable");
    }
  }
  exec.set_user(run.flags.String("user"));
  exec.set_working_dir(run.flags.String("workdir"));
  SWARM_RETURN_IF_ERROR(ChooseStreams(run.flags, &exec));
  return exec;
}

Status ExecAsAsked(Invocation& run, const pb::Task& task, StreamRequest::Exec exec) {
  if (run.flags.Bool("privileged")) SWARM_RETURN_IF_ERROR(CheckPrivileged(task));
  if (run.flags.Bool("dry-run")) return Status::Ok();
  return run.flags.Bool("detach") ? ExecDetached(run, task, std::move(exec))
                                  : ExecInTask(run, task.id(), std::move(exec));
}

Status ExecInTask(Invocation& run, const std::string& task_id, StreamRequest::Exec exec,
                  const ExecAttention& attention) {
  StreamRequest first;
  *first.mutable_exec() = std::move(exec);
  first.set_task_id(task_id);
  const bool interactive = first.exec().standard_input();
  std::optional<LocalTerminal> terminal;
  if (first.exec().has_terminal()) {
    terminal.emplace();
    *first.mutable_exec()->mutable_terminal() = LocalTerminalSize();
  }
  run.Flush();
  SWARM_ASSIGN_OR_RETURN(const auto call, TaskCall::Open(run.client, swarmd::v1::TaskStreams::kExec,
                                                         std::move(first)));
  while (attention.before_start && !call->Wait(kAttentionInterval))
    SWARM_RETURN_IF_ERROR(attention.before_start());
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
  const auto exchange = [&] { return call->Exchange(send, receive); };
  const auto attend = [&] {
    if (!attention.goes_on()) call->Cancel();
  };
  const Status status = attention.goes_on ? Attend(exchange, attend) : exchange();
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
  return ExecAsAsked(run, task, std::move(exec));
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
      "lowest slot. The exit code is the command's, or 255 if swarmctl fails. Without --detach, "
      "the\n"
      "command is killed if swarmctl exits first.";
  command.words_before_command = 1;
  return command;
}

const RegisteredCommand kExecCommand(ExecCommand);

}  // namespace
}  // namespace swarm::ctl
