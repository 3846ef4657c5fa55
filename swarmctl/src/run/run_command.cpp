// swarmctl run: a command in a new container like those of a service.
#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/errors.h"
#include "cli/registration.h"
#include "jobs/one_off.h"
#include "run/one_off_job.h"
#include "run/service_to_run.h"
#include "services/admission_warnings.h"
#include "streams/exec_command.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/task_reason.h"

namespace swarm::ctl {
namespace {

constexpr Duration kTaskPollInterval = std::chrono::milliseconds(100);
// How long to wait for a node to accept the task, or for a new leader. A pull has no time limit.
constexpr Duration kTimeToGetNode = std::chrono::seconds(30);
constexpr Duration kTimeToReportFailure = std::chrono::seconds(3);

void ApplyOverrides(const Invocation& run, const StreamRequest::Exec& exec,
                    pb::ContainerSpec* container) {
  if (run.flags.Given("entrypoint")) {
    container->clear_command();
    container->add_command(run.flags.String("entrypoint"));
  }
  if (run.flags.Given("entrypoint") || !exec.command().empty())
    *container->mutable_args() = exec.command();
  auto& env = *container->mutable_env();
  for (const std::string& variable : exec.env()) {
    const std::string name = variable.substr(0, variable.find('=') + 1);
    const auto same = [&name](const std::string& other) { return other.starts_with(name); };
    env.erase(std::remove_if(env.begin(), env.end(), same), env.end());
    // The node expands placeholders, but this value is literal, so escape its braces.
    std::string& added = *env.Add() = name;
    for (const char c : variable.substr(name.size())) {
      added += c == '{' && variable.contains("{{") ? kEscapedBrace : std::string(1, c);
    }
  }
  if (!exec.user().empty()) container->set_user(exec.user());
  if (!exec.working_dir().empty()) container->set_dir(exec.working_dir());
  if (run.flags.Given("init")) container->mutable_init()->set_value(run.flags.Bool("init"));
  container->set_tty(run.flags.Bool("tty"));
  container->set_open_stdin(exec.standard_input());
}

Result<pb::Service> CreateOneOffJob(Invocation& run, const StreamRequest::Exec& exec) {
  SWARM_ASSIGN_OR_RETURN(const pb::Service service, FindServiceToRun(run, run.arguments[0]));
  if (!service.spec().task().has_container())
    return Bad("service " + service.spec().annotations().name() + " runs no container");
  SWARM_ASSIGN_OR_RETURN(const Replica replica, ChooseReplica(run.client, service));
  pb::CreateServiceRequest request;
  SWARM_ASSIGN_OR_RETURN(*request.mutable_spec(), OneOffJob(service, replica));
  ApplyOverrides(run, exec, request.mutable_spec()->mutable_task()->mutable_container());
  for (const std::string& path : replica.unshared_paths) {
    run.Warn("the command does not see the service's data in " + path +
             ", because that volume has no name");
  }
  const auto created = run.client.Call(pb::Control::kCreateService, request);
  SWARM_RETURN_IF_ERROR(created.status());
  ShowAdmissionWarnings(run, *created);
  return created->service();
}

// The job of one `swarmctl run`, from its creation to its removal.
class OneOffRun {
 public:
  OneOffRun(Invocation& run, pb::Service job) : run_(run), job_(std::move(job)) {}

  Status Execute(StreamRequest::Exec exec) {
    Status status = StartAndAttach(std::move(exec));
    Remove();
    if (status.ok() || !interrupted_) return status;
    run_.exit_code = 128 + SIGINT;
    return Status::Ok();
  }

 private:
  Status StartAndAttach(StreamRequest::Exec exec) {
    SWARM_ASSIGN_OR_RETURN(const pb::Task task, AwaitTask(pb::STARTING, kTimeToGetNode));
    if (task.status().state() > pb::RUNNING) return NotStarted(task);
    const auto interrupt = [this] {
      interrupted_ = true;
      run_.err += "Stopping the command. Press Ctrl-C again to kill it.\n";
      run_.Flush();
      Remove();
    };
    // The node may hold the start back after the client has attached, for example for a volume.
    const auto explain_delay = [this] {
      if (const auto tasks = Tasks(); tasks.ok() && !tasks->empty()) ShowError(tasks->front());
      interrupted_ = !run_.environment.pause(Duration::zero());
      return interrupted_ ? Status(Code::kCancelled, "the command has not started") : Status::Ok();
    };
    const Status status = ExecInTask(run_, task.id(), std::move(exec), interrupt, explain_delay);
    if (status.code() != Code::kFailedPrecondition || interrupted_) return status;
    // The stream reports only that the task is not running, so get the reason from the task.
    const auto ended = AwaitTask(pb::COMPLETE, kTimeToReportFailure);
    const bool never_ran =
        ended.ok() && HasFailed(*ended) && ended->status().container().exit_code() == 0;
    return never_ran ? NotStarted(*ended) : status;
  }

  static Status NotStarted(const pb::Task& task) {
    return {Code::kFailedPrecondition, "the command has not started: " + ReasonOf(task)};
  }

  Result<std::vector<pb::Task>> Tasks() {
    pb::ListTasksRequest::Filters filters;
    filters.add_service_ids(job_.id());
    return ListTasks(run_.client, filters);
  }

  void ShowError(const pb::Task& task) {
    const std::string& error = task.status().err();
    if (error.empty() || std::exchange(shown_error_, error) == error) return;
    run_.Warn(error);
    if (run_.arguments.size() == 1 && !run_.flags.Given("entrypoint")) {
      run_.Warn(
          "no command was given, so the service's own command would run; press Ctrl-C and name a "
          "command, or enter the running task with `swarmctl exec -it " +
          run_.arguments[0] + " -- sh`");
    }
    run_.Flush();
  }

  // Waits until the job's task has reached `state`.
  Result<pb::Task> AwaitTask(pb::TaskState state, Duration timeout) {
    const Environment& environment = run_.environment;
    SteadyTime deadline = environment.steady() + timeout;
    for (;;) {
      const auto tasks = Tasks();
      Status waiting = tasks.status();
      if (waiting.code() == Code::kDeadlineExceeded || waiting.code() == Code::kPermissionDenied)
        return waiting;
      if (tasks.ok()) waiting = {Code::kFailedPrecondition, "the job has no task, or was removed"};
      for (const pb::Task& task : tasks.ok() ? *tasks : std::vector<pb::Task>()) {
        if (task.status().state() >= state) return task;
        waiting = NotStarted(task);
        if (task.status().state() == pb::PREPARING && task.status().err().empty())
          deadline = environment.steady() + timeout;
        ShowError(task);
      }
      run_.Flush();
      interrupted_ = !environment.pause(kTaskPollInterval);
      if (interrupted_ || environment.steady() > deadline) return waiting;
    }
  }

  // Errors are ignored, because the leader removes a leftover job by itself.
  void Remove() {
    pb::RemoveServiceRequest request;
    request.set_service_id(job_.id());
    if (!std::exchange(removed_, true))
      (void)run_.client.Call(pb::Control::kRemoveService, request);
  }

  Invocation& run_;
  const pb::Service job_;
  std::string shown_error_;
  bool interrupted_ = false;
  bool removed_ = false;
};

Status RunOneOff(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("name a service");
  SWARM_ASSIGN_OR_RETURN(const StreamRequest::Exec exec, ExecOf(run));
  if (std::ranges::any_of(exec.env(), [](const auto& one) { return one.starts_with('='); }))
    return Bad("write a variable as NAME=VALUE");
  SWARM_ASSIGN_OR_RETURN(pb::Service job, CreateOneOffJob(run, exec));
  StreamRequest::Exec attach;
  attach.add_command(jobs::kAttachProgram);
  attach.set_standard_input(exec.standard_input());
  return OneOffRun(run, std::move(job)).Execute(std::move(attach));
}

Command OneOffCommand() {
  Command command{"run",
                  {},
                  "<service> [-- <command> [argument...]]",
                  "Run a one-off command in a new container of a service",
                  ExecFlags(),
                  {},
                  RunOneOff,
                  Completes::kServices};
  command.flags.push_back(
      {"entrypoint", 0, FlagKind::kString, "", "Override the entrypoint; \"\" for none"});
  command.flags.push_back(
      {"init", 0, FlagKind::kBool, "", "Run an init process that forwards signals to the command"});
  for (FlagSpec& flag : ServiceToRunFlags()) command.flags.push_back(std::move(flag));
  AllowEmpty({"entrypoint"}, &command.flags);
  command.about =
      "The container has the service's image, variables, secrets, networks and volumes. It "
      "receives\n"
      "no traffic, and is removed when the command exits. The exit code is the command's, or 255 "
      "if\n"
      "swarmctl fails. The command is killed if swarmctl exits first. A service that is not "
      "deployed,\n"
      "for example because its profile is inactive, is read from the Compose files in the current "
      "folder.";
  command.words_before_command = 1;
  return command;
}

const RegisteredCommand kOneOffCommand(OneOffCommand);

}  // namespace
}  // namespace swarm::ctl
