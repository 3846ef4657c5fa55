#include "stacks/data_plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "image/calls.h"
#include "model/lenders.h"
#include "model/service.h"
#include "output/words.h"
#include "registry/reference.h"
#include "storage/local_volumes.h"
#include "storage/volume_notices.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "volumes/step_volumes.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::DataPlan;
using ::swarmd::v1::DataPlanRequest;

bool NamesImage(const std::string& written, const swarmd::v1::Image& image) {
  const auto wanted = registry::ParseReference(written);
  const auto known = registry::ParseReference(image.name());
  if (!wanted.ok() || !known.ok()) return false;
  if (!wanted->digest.empty()) return wanted->digest == image.digest();
  return wanted->registry == known->registry && wanted->repository == known->repository &&
         (wanted->tag.empty() ? "latest" : wanted->tag) == known->tag;
}

// Adds the VOLUMEs of the images that the cluster has. For other images, the leader learns the
// VOLUMEs from the first task that runs the image.
void AddImageVolumes(Invocation& run, const Plan& plan, DataPlanRequest* request) {
  const auto may_have_data = [](const ServiceStep& step) {
    const pb::ContainerSpec& container = step.spec.task().container();
    return model::Of(step.spec).HasMounts() || model::Of(step.spec).Has(option::kStepOf) ||
           (step.stored != nullptr &&
            step.stored->spec().task().container().image() != container.image());
  };
  if (std::ranges::none_of(plan.services, may_have_data)) return;
  const auto listed = ListImages(run);
  if (!listed.ok()) return;
  for (const swarmd::v1::Image& image : listed->images()) {
    if (image.volumes().empty()) continue;
    for (DataPlanRequest::Service& service : *request->mutable_services()) {
      if (NamesImage(service.spec().task().container().image(), image))
        *service.mutable_image_volumes() = image.volumes();
    }
  }
}

// Compose promises a step no anonymous volume of a service with several replicas.
bool IsReplacedAfterSteps(const ServiceStep& step) {
  const model::Service service = model::Of(step.spec);
  return step.action == Action::kReplace && service.Has(option::kPreStart) &&
         step.spec.replicated().replicas() == 1 && !service.IsDisposable();
}

}  // namespace

void CheckStepsOfReplaced(const DataPlanRequest& request, const ListLocalVolumesResponse* volumes,
                          Plan* plan) {
  int index = 0;
  for (const ServiceStep& step : plan->services) {
    const bool has_image_volumes = !request.services(index++).image_volumes().empty();
    if (!IsReplacedAfterSteps(step)) continue;
    const auto is_own = [&step](const LocalVolume& copy) {
      return copy.volume().slot().service_id() == step.stored->id();
    };
    if (!has_image_volumes && !model::Of(step.spec).HasMount(model::Mount::Kind::kAnonymous) &&
        volumes != nullptr && std::ranges::none_of(volumes->volumes(), is_own))
      continue;
    plan->errors.push_back(fmt::format(
        "{}: its pre_start steps would write to the anonymous volumes that are being replaced; "
        "remove the service first with `swarmctl compose rm -sf {}`",
        step.where, step.key));
  }
}

void DropWarningsOfReturningVolumes(Plan* plan) {
  std::erase_if(plan->data, [plan](const swarmd::v1::VolumeNotice& notice) {
    const auto returns = [&notice](const ServiceStep& step) {
      return step.action == Action::kCreate && step.name() == notice.service();
    };
    return notice.kind() == swarmd::v1::VolumeNotice::CHANGED_MOUNT &&
           !notice.service_id().empty() && std::ranges::any_of(plan->services, returns);
  });
}

void CheckImageVolumesOfSteps(const DataPlanRequest& request, Plan* plan) {
  for (const ServiceStep& job : plan->services) {
    const auto lenders = model::LendersOf(model::Of(job.spec));
    if (!lenders.ok() || lenders->empty() || !lenders->back().optional) continue;
    const auto owner = std::ranges::find(plan->services, lenders->back().service,
                                         [](const ServiceStep& one) { return one.name(); });
    // Compose promises a step no anonymous volume of a service with several replicas.
    if (owner == plan->services.end() || owner->stored != nullptr ||
        owner->spec.replicated().replicas() != 1)
      continue;
    const auto stages = [&owner](const ServiceStep& one) {
      const auto staging = volumes::StagingOf(model::Of(one.spec));
      return staging && staging->service == owner->name();
    };
    if (std::ranges::any_of(plan->services, stages)) continue;
    const int index = static_cast<int>(owner - plan->services.begin());
    for (const std::string& written : request.services(index).image_volumes()) {
      const std::string path = model::CleanPath(written);
      if (model::Of(owner->spec).MountAt(path) || model::Of(job.spec).MountAt(path)) continue;
      plan->errors.push_back(fmt::format(
          "{0}: the step runs before service {1} has its image's VOLUME {2}, so what it writes "
          "there would be lost; mount a named volume there, or give the step its own with "
          "`volumes: [{2}]`",
          job.where, owner->key, path));
    }
  }
}

Status AskForDataPlan(Invocation& run, const std::string& stack, Plan* plan) {
  DataPlanRequest request;
  request.set_stack(stack);
  request.set_dry_run(run.flags.Bool("dry-run"));
  std::map<std::string, ServiceStep*> steps;
  for (ServiceStep& step : plan->services) {
    *request.add_services()->mutable_spec() =
        step.action == Action::kNone ? step.stored->spec() : step.spec;
    steps[step.name()] = &step;
  }
  for (const pb::Service* orphan : plan->orphans) request.add_removed(NameOf(*orphan));
  AddImageVolumes(run, *plan, &request);
  CheckImageVolumesOfSteps(request, plan);
  if (std::ranges::any_of(plan->services, IsReplacedAfterSteps)) {
    ListLocalVolumesRequest current;
    current.set_refresh(true);
    const auto volumes = ListLocalVolumes(run.client, current);
    CheckStepsOfReplaced(request, volumes.ok() ? &*volumes : nullptr, plan);
  }
  const auto answer = run.client.Call(swarmd::v1::LocalVolumes::kGetDataPlan, request);
  if (IsUnanswered(answer.status())) return answer.status();
  if (!answer.ok()) {
    // Continue without the plan: the leader still checks each write, and the nodes check each start
    // of a task.
    plan->unchecked =
        "the leader has not said what this means for data: " + OneLine(answer.status().message());
    return Status::Ok();
  }
  for (const swarmd::v1::VolumeNotice& notice : answer->notices()) {
    if (notice.kind() == swarmd::v1::VolumeNotice::REFUSAL && steps.contains(notice.service())) {
      plan->errors.push_back(steps[notice.service()]->where + ": " + notice.text());
    } else if (notice.kind() != swarmd::v1::VolumeNotice::CHANGED_MOUNT ||
               !std::ranges::contains(plan->left_out, notice.service())) {
      // The leader may take a service that is only left out for one that was renamed.
      plan->data.push_back(notice);
    }
  }
  for (const DataPlan::Succession& succession : answer->successions()) {
    for (const pb::Service* orphan : plan->orphans) {
      if (NameOf(*orphan) == succession.predecessor() && steps.contains(succession.service()))
        steps[succession.service()]->predecessors.insert(orphan);
    }
  }
  return Status::Ok();
}

void PrintNotices(Invocation& run, const Plan& plan) {
  for (const swarmd::v1::VolumeNotice& notice : plan.data) PrintVolumeNotice(run, notice);
  for (const std::string& note : plan.notes) run.err += "Note: " + Escaped(note) + "\n";
  run.Flush();
}

}  // namespace swarm::ctl
