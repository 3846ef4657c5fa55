// swarmctl run: a command in a new container like those of a service.
#include "run/run_command.h"

#include <csignal>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/errors.h"
#include "cli/registration.h"
#include "manager/resolve.h"
#include "model/service.h"
#include "run/one_off_job.h"
#include "run/one_off_run.h"
#include "run/run_options.h"
#include "services/admission_warnings.h"
#include "stacks/local_node.h"
#include "stacks/stack_commands.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// A path of --volume means this machine's files. Returns this machine's node if there is such a
// path. It is an error if no node has these files, because the command would work on others.
Result<std::optional<pb::Node>> NodeOfMountedPaths(Invocation& run, const RunOptions& options) {
  std::optional<LocalNode> here;
  for (const model::Mount& mount : model::Of(options.additions).Mounts()) {
    if (!mount.Is(model::Mount::Kind::kFolder)) continue;
    if (!here) {
      SWARM_ASSIGN_OR_RETURN(here, FindLocalNode(run));
    }
    if (!here->id.empty() && here->sees(mount.source())) continue;
    return Bad(
        "--volume cannot mount " + Escaped(mount.source()) +
        ", because the cluster's nodes do not have this machine's files\n"
        "hint: run the command on a node, or pass the files through standard input and output");
  }
  if (!here) return std::optional<pb::Node>();
  SWARM_ASSIGN_OR_RETURN(pb::Node node, FindNode(run.client, here->id));
  return std::optional(std::move(node));
}

Result<pb::ServiceSpec> JobToRun(Invocation& run, const RunSource& source,
                                 const RunOptions& options) {
  SWARM_ASSIGN_OR_RETURN(const auto own_node, NodeOfMountedPaths(run, options));
  SWARM_ASSIGN_OR_RETURN(ServiceToRun wanted, PrepareServiceToRun(run, source));
  pb::Service& service = wanted.service;
  if (!service.spec().task().has_container())
    return Bad("service " + service.spec().annotations().name() + " runs no container");
  AddRunMounts(options, wanted.volumes, service.mutable_spec());
  SWARM_ASSIGN_OR_RETURN(Replica replica, ChooseReplica(run.client, service, wanted.deployed));
  if (own_node && replica.node && replica.node->id() != own_node->id() && replica.has_data) {
    return Bad("--volume names a path of this machine, but the service's data is on node " +
               replica.node->description().hostname() + "\nhint: run the command there");
  }
  if (own_node) replica.node = own_node;
  SWARM_ASSIGN_OR_RETURN(pb::ServiceSpec job, OneOffJob(service, replica));
  if (wanted.renewal) services::AskForRenewal({*wanted.renewal, run.now}, &job);
  SWARM_RETURN_IF_ERROR(ApplyRunOptions(options, service.spec(), &job));
  for (const std::string& path : replica.unshared_paths) {
    run.Warn("the command does not see the service's data in " + path +
             ", because that volume has no name");
  }
  return job;
}

Status CreateAndRunJob(Invocation& run, const RunSource& source, RunHandle handle) {
  SWARM_ASSIGN_OR_RETURN(const RunOptions options,
                         ReadRunOptions(run, source.project ? source.project->lookup : nullptr));
  pb::CreateServiceRequest request;
  SWARM_ASSIGN_OR_RETURN(*request.mutable_spec(), JobToRun(run, source, options));
  if (run.flags.Bool("dry-run")) {
    run.err +=
        "The command would run as job " + Escaped(request.spec().annotations().name()) + "\n";
    return Status::Ok();
  }
  // From here on, Ctrl-C must not end the program before the job is removed.
  if (!run.environment.pause(Duration::zero()))
    return {Code::kCancelled, "the command has not started"};
  SWARM_ASSIGN_OR_RETURN(const auto created, run.client.Call(pb::Control::kCreateService, request));
  ShowAdmissionWarnings(run, created);
  if (!options.is_detached) return AttachToJob(run, created.service(), options.exec);
  SWARM_ASSIGN_OR_RETURN(const pb::Task task, AwaitDetachedJob(run, created.service()));
  const std::string& id = task.status().container().container_id();
  const bool shows_id = handle == RunHandle::kContainerId && !id.empty();
  run.out += Escaped(shows_id ? id : request.spec().annotations().name()) + "\n";
  return Status::Ok();
}

Status RunServiceCommand(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("name a service");
  SWARM_ASSIGN_OR_RETURN(const RunSource source, FindRunSource(run, run.arguments[0]));
  return RunOneOff(run, source, RunHandle::kName);
}

Command OneOffCommand() {
  Command command{"run",
                  {},
                  "<service> [-- <command> [argument...]]",
                  "Run a one-off command in a new container of a service",
                  RunFlags(),
                  {},
                  RunServiceCommand,
                  Completes::kServices};
  std::vector<FlagSpec> of_files = ComposeFileFlags();
  of_files.push_back({"stack", 0, FlagKind::kString, "",
                      "The stack of the Compose files, if it was deployed under another name"});
  for (FlagSpec& flag : of_files) flag.group = "In a project";
  command.flags.append_range(std::move(of_files));
  command.about =
      "In a project's folder, the container follows the Compose files as they are now, and the\n"
      "service's dependencies are started. Elsewhere it follows the deployed service. It receives "
      "no\n"
      "traffic, and is removed when the command exits. The exit code is the command's, or 255 if\n"
      "swarmctl fails. Without --detach, the command is killed if swarmctl exits first.";
  command.words_before_command = 1;
  return command;
}

const RegisteredCommand kOneOffCommand(OneOffCommand);

}  // namespace

Status RunOneOff(Invocation& run, const RunSource& source, RunHandle handle) {
  if (!source.project) {
    for (const char* flag : {"build", "pull", "remove-orphans"}) {
      if (run.flags.Given(flag))
        return Bad(std::string("--") + flag +
                   " needs the service's Compose files; go to their folder");
    }
  }
  Status status = CreateAndRunJob(run, source, handle);
  if (status.code() != Code::kCancelled) return status;
  run.err += "Interrupted: " + Escaped(status.message()) + "\n";
  run.exit_code = 128 + SIGINT;
  return Status::Ok();
}

}  // namespace swarm::ctl
