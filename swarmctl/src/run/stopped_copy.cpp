#include "run/stopped_copy.h"

#include <string>
#include <vector>

#include "model/service.h"
#include "output/words.h"
#include "run/one_off_job.h"
#include "run/one_off_run.h"
#include "run/run_options.h"
#include "swarmkit/v1/control.calls.h"
#include "wait/failure_cause.h"

namespace swarm::ctl {
namespace {

// The job ends by itself after this time, in case swarmctl is killed.
constexpr const char* kJobSeconds = "21600";

// Returns the target of the named volume or bind mount that has the path, or "".
std::string LastingMountOf(const pb::Service& service, const std::string& path) {
  std::string innermost;
  bool lasts = false;
  for (const model::Mount& mount : model::Of(service).Mounts()) {
    const std::string target = mount.target();
    if (!model::IsWithin(path, target) || target.size() < innermost.size()) continue;
    innermost = target;
    lasts = mount.Is(model::Mount::Kind::kVolume) || mount.Is(model::Mount::Kind::kFolder) ||
            mount.Is(model::Mount::Kind::kCluster);
  }
  return lasts ? innermost : "";
}

Status NeedsStart(const Invocation& run, const pb::Service& service, const std::string& why) {
  const std::string name = Escaped(service.spec().annotations().name());
  return {Code::kFailedPrecondition, "service " + name + " is stopped, and " + why +
                                         "\nhint: run `swarmctl service start " + name +
                                         ConnectionFlags(run.flags) + "`, and copy again"};
}

Result<pb::ServiceSpec> IdleJobWith(Invocation& run, const pb::Service& service,
                                    const std::string& path) {
  const std::string mount = LastingMountOf(service, path);
  if (mount.empty())
    return NeedsStart(run, service, Escaped(path) + " is in no named volume or bind mount");
  if (service.spec().has_global() || service.spec().replicated().replicas() > 1 ||
      run.flags.Int("index") > 1)
    return NeedsStart(run, service, "only running replicas can be told apart");
  SWARM_ASSIGN_OR_RETURN(const Replica replica, ChooseReplica(run.client, service, service.spec()));
  for (const std::string& unshared : replica.unshared_paths) {
    if (model::IsWithin(unshared, path) ||
        (model::IsWithin(path, unshared) && unshared.size() > mount.size()))
      return NeedsStart(run, service, "its volume at " + Escaped(unshared) + " has no name");
  }
  SWARM_ASSIGN_OR_RETURN(pb::ServiceSpec job, OneOffJob(service, replica));
  RunOptions options;
  options.entrypoint = {"sleep", kJobSeconds};
  options.is_detached = true;
  SWARM_RETURN_IF_ERROR(ApplyRunOptions(options, service.spec(), &job));
  // A container's first process ignores the usual stop signal.
  job.mutable_task()->mutable_container()->set_stop_signal("SIGKILL");
  return job;
}

}  // namespace

Status CopyFilesOfStopped(Invocation& run, const CopyRequest& request, const pb::Service& service,
                          const CopyReport& report) {
  pb::CreateServiceRequest create;
  SWARM_ASSIGN_OR_RETURN(*create.mutable_spec(),
                         IdleJobWith(run, service, model::CleanPath("/" + request.remote().path)));
  if (run.flags.Bool("dry-run")) return Status::Ok();
  // From here on, Ctrl-C must not end the program before the job is removed.
  if (!run.environment.pause(Duration::zero())) return {Code::kCancelled, "nothing was copied"};
  SWARM_ASSIGN_OR_RETURN(const auto created, run.client.Call(pb::Control::kCreateService, create));
  const auto task = AwaitDetachedJob(run, created.service());
  if (task.status().code() == Code::kFailedPrecondition)
    return NeedsStart(run, service,
                      "a job with its image cannot run `sleep`: " + task.status().message());
  SWARM_RETURN_IF_ERROR(task.status());
  const Status copied = CopyFiles(run, request, {*task}, report);
  pb::RemoveServiceRequest remove;
  remove.set_service_id(created.service().id());
  const Status removed = run.client.Call(pb::Control::kRemoveService, remove).status();
  return copied.ok() ? removed : copied;
}

}  // namespace swarm::ctl
