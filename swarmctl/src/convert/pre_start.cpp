// The key `pre_start` of a service, which lists commands ("steps") that run before the service
// starts. Each step becomes a job. As under Compose, a step has the service's image, variables,
// mounts and networks, but not its user, entrypoint, limits or privileges.
#include <absl/strings/str_cat.h>

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "convert/conversion.h"
#include "kit/caller.h"
#include "model/service.h"
#include "rollout/equivalence.h"

namespace swarm::ctl::convert {
namespace {

// Copies only selected labels, because other labels could make a proxy or automation act on the
// step.
void InheritLabels(const option::Labels& service, option::Labels* step) {
  for (const std::string_view key :
       {std::string_view(access::kStackLabel), std::string_view(kImageLabel), option::kExecutor.key,
        option::kDockerSocket.key, option::kNetworkMode.key, option::kVolumes.key}) {
    if (const auto found = service.find(std::string(key)); found != service.end())
      step->insert(*found);
  }
}

void Inherit(const StackService& service, ServiceDraft& step) {
  const pb::TaskSpec& task = service.spec.task();
  pb::ContainerSpec& container = step.container();
  InheritLabels(service.spec.annotations().labels(), step.labels());
  InheritLabels(task.container().labels(), container.mutable_labels());
  if (const std::string& image = step.fields["image"].text(); !image.empty()) {
    (*step.labels())[kImageLabel] = image;
    container.set_image(rollout::FamiliarImage(image));
  } else {
    container.set_image(task.container().image());
    step.out.always_pulls = service.always_pulls;
  }
  for (const std::string& variable : task.container().env()) {
    if (!step.fields["environment"][variable.substr(0, variable.find('='))])
      container.add_env(variable);
  }
  *container.mutable_mounts() = task.container().mounts();
  step.out.binds = service.binds;
  *container.mutable_secrets() = task.container().secrets();
  *container.mutable_configs() = task.container().configs();
  *step.task().mutable_placement() = task.placement();
  *step.task().mutable_networks() = task.networks();
  // The step must get none of the service's traffic.
  for (auto& use : *step.task().mutable_networks()) {
    use.clear_aliases();
    use.clear_addresses();
  }
}

// Warns of the service's anonymous volumes, which a step cannot see from its own container. Fails
// if the service has swarm.volumes=exclusive and writes data: a step runs while the tasks of
// the previous release still run, so it would be a second writer.
Status CheckMounts(Conversion& all, ServiceDraft& service) {
  const Fields steps = service.fields["pre_start"];
  const model::Service wanted = model::Of(service.out.spec);
  for (const model::Mount& mount : wanted.Mounts()) {
    if (mount.Is(model::Mount::Kind::kAnonymous)) {
      all.Warn(steps,
               absl::StrCat(service.Path("pre_start"), " does not see the service's files in ",
                            mount.target(), ", because that volume has no name; give it one"));
    } else if (wanted.IsExclusive() && mount.WritesData()) {
      return steps.Error(absl::StrCat(
          service.Path("pre_start"), " would be a second writer of ", mount.target(),
          ", which swarm.volumes=exclusive forbids; move the steps into the service's command"));
    }
  }
  return Status::Ok();
}

Status AddSteps(Conversion& all, ServiceDraft& service, Drafts& drafts) {
  SWARM_RETURN_IF_ERROR(CheckMounts(all, service));
  service.out.pre_start_of = service.key;
  std::map<std::string, Need> needs = service.out.needs;
  // Wait for healthy dependencies: `service_started` is met once a service is stored, long before
  // it runs, and a step gets no second attempt. The wait is optional, because the file has not
  // asked for a healthy service.
  for (auto& [key, need] : needs) {
    if (need.condition == Condition::kStarted) need = {need.place, Condition::kHealthy, false};
  }
  std::size_t number = 0;
  for (const config::Node& item : service.fields["pre_start"].items()) {
    ServiceDraft step{KeyOfPreStartStep(service.key, ++number), Fields(item)};
    if (step.fields["per_replica"].flag()) {
      return step.fields["per_replica"].Error(
          service.Path("pre_start.per_replica") +
          " is not supported; remove it, or move the step into the service's entrypoint");
    }
    step.out.place = step.fields.place();
    step.out.pre_start_of = service.key;
    step.out.spec.mutable_annotations()->set_name(ServiceName(all.stack.name, step.key));
    step.out.spec.mutable_replicated()->set_replicas(1);
    MakeJob(all, step);
    SWARM_RETURN_IF_ERROR(ConvertContainer(all, step));
    SWARM_RETURN_IF_ERROR(ConvertPrivileges(all, step));
    Inherit(service.out, step);
    // The first step waits for the service's dependencies, and each later step for the step before
    // it.
    step.out.needs = std::exchange(needs, {{step.key, {step.out.place, Condition::kCompleted}}});
    if (const std::string key = step.key; !drafts.emplace(key, std::move(step)).second)
      return Fields(item).Error("this step's job is named " + key +
                                ", and so is a service; rename the service");
  }
  service.out.needs.merge(needs);
  return Status::Ok();
}

}  // namespace

std::string KeyOfPreStartStep(const std::string& service, std::size_t number) {
  return absl::StrCat(service, "-pre-start-", number);
}

Status ConvertPreStart(Conversion& all, Drafts& drafts) {
  for (auto& [key, service] : drafts) {
    const pb::ServiceSpec& spec = service.out.spec;
    const Fields steps = service.fields["pre_start"];
    if (steps.items().empty()) continue;
    if (spec.has_replicated() && spec.replicated().replicas() == 0) {
      all.Warn(steps, service.Path("pre_start") +
                          " does not run, because the service has no replicas; to start it with "
                          "its steps, raise the number in the file and deploy again");
    } else {
      SWARM_RETURN_IF_ERROR(AddSteps(all, service, drafts));
    }
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
