// swarmctl compose: exec, cp.
#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/foreign_texts.h"
#include "compose_commands/container_names.h"
#include "compose_commands/group.h"
#include "compose_commands/selection.h"
#include "convert/stack.h"
#include "model/service.h"
#include "run/stopped_copy.h"
#include "stacks/cluster_state.h"
#include "streams/copy_command.h"
#include "streams/exec_command.h"
#include "streams/task_choice.h"

namespace swarm::ctl {
namespace {

Result<std::vector<pb::Service>> OneOffJobsOf(Client& client, const std::string& stack,
                                              const std::string& key) {
  SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(client, stack));
  const std::string name = convert::ServiceName(stack, key);
  std::vector<pb::Service> out;
  for (const pb::Service& one : stored.services()) {
    if (model::Of(one).IsOneOff() && model::Of(one).Value(option::kRunOf) == name)
      out.push_back(one);
  }
  return out;
}

enum class WithRuns : unsigned char { kNever, kIfNoReplicaRuns, kAlways };

// Returns the running tasks of the selected service, and then those that `run` has started of it.
Result<std::vector<pb::Task>> ContainersToEnter(Invocation& run, const Selection& selection,
                                                const std::string& key, WithRuns with_runs) {
  std::vector<pb::Task> out;
  const auto add = [&](const std::vector<pb::Service>& services) -> Status {
    for (const pb::Service& service : services) {
      SWARM_ASSIGN_OR_RETURN(const auto tasks, RunningTasksOf(run, service));
      out.append_range(tasks);
    }
    return Status::Ok();
  };
  SWARM_RETURN_IF_ERROR(add(selection.services));
  const std::int64_t index = run.flags.Int("index");
  if (index == 0 && (with_runs == WithRuns::kAlways ||
                     (with_runs == WithRuns::kIfNoReplicaRuns && out.empty()))) {
    SWARM_ASSIGN_OR_RETURN(const auto jobs, OneOffJobsOf(run.client, selection.stack, key));
    SWARM_RETURN_IF_ERROR(add(jobs));
  }
  if (!out.empty()) return out;
  return Status(Code::kFailedPrecondition,
                fmt::format("service \"{}\" is not running{}", Escaped(key),
                            index > 0 ? fmt::format(" container #{}", index) : ""));
}

Status RunComposeExec(Invocation& run) {
  if (run.arguments.size() < 2) return run.Misused("name a service and a command");
  const std::string& key = run.arguments[0];
  SWARM_ASSIGN_OR_RETURN(const Selection selection, SelectServices(run, {key}));
  SWARM_ASSIGN_OR_RETURN(StreamRequest::Exec exec,
                         ExecOf(run, selection.project ? selection.project->lookup : nullptr));
  SWARM_ASSIGN_OR_RETURN(const auto tasks,
                         ContainersToEnter(run, selection, key, WithRuns::kIfNoReplicaRuns));
  Status status = ExecAsAsked(run, tasks.front(), std::move(exec));
  if (run.flags.Bool("detach") ||
      !foreign::Says(status.message(), foreign::Phrase::kProgramMissing))
    return status;
  // Scripts know a missing program by the shell's code, which Docker also uses.
  run.err += "Error: " + Escaped(status.message()) + "\n";
  run.exit_code = 127;
  return Status::Ok();
}

Status RunComposeCopy(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(CopyRequest request, CopyRequestOf(run));
  request.keeps_owners = true;
  const std::string& key = request.remote().task;
  SWARM_ASSIGN_OR_RETURN(const Selection selection, SelectServices(run, {key}));
  const WithRuns with_runs = run.flags.Bool("all") ? WithRuns::kAlways : WithRuns::kNever;
  const auto report = [&](const pb::Task& task, bool is_done) {
    const std::string name = ContainerName(task);
    const auto shown = [&name](const CopyArgument& end) {
      return end.task.empty() ? end.path : name + ":" + end.path;
    };
    PrintProgress(run, name, is_done ? "Copied" : "Copying",
                  shown(request.source) + " to " + shown(request.destination));
  };
  auto tasks = ContainersToEnter(run, selection, key, with_runs);
  if (tasks.status().code() == Code::kFailedPrecondition && !selection.services.empty() &&
      model::Of(selection.services.front()).IsStopped())
    return CopyFilesOfStopped(run, request, selection.services.front(), report);
  SWARM_RETURN_IF_ERROR(tasks.status());
  if (!request.is_upload()) tasks->resize(1);
  if (!run.flags.Bool("dry-run")) return CopyFiles(run, request, *tasks, report);
  for (const pb::Task& task : *tasks) report(task, false);
  return Status::Ok();
}

Command ComposeExecCommand() {
  Command command{"exec",
                  {},
                  "<service> <command> [argument...]",
                  "Run a command in a running container",
                  ExecFlags(),
                  {},
                  RunComposeExec,
                  Completes::kProjectServices};
  command.words_before_command = 0;
  // Compose ignores this flag, so that `exec -it` leaves a piped dump intact.
  FlagSpec& tty = *std::ranges::find(command.flags, "tty", &FlagSpec::name);
  tty.key = "ignored-tty";
  tty.help = "Accepted for Compose; it has no effect";
  return command;
}

Command ComposeCopyCommand() {
  Command command{"cp",
                  {},
                  "<source> <destination>",
                  "Copy files and folders to or from a service's containers",
                  CopyFlags(),
                  {},
                  RunComposeCopy,
                  Completes::kFiles};
  command.flags.push_back({"all", 0, FlagKind::kBool, "", "Include the containers of `run`"});
  command.about =
      "Write a path in a container as <service>:<path>, and - for a tar archive on standard input "
      "or\n"
      "output. Files go into all replicas, and come from the first.";
  return command;
}

const RegisteredCommand kComposeExec(ComposeExecCommand, kComposePlace);
const RegisteredCommand kComposeCopy(ComposeCopyCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
