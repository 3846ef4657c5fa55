#include "volumes/staged_volumes.h"

#include "conditions/task_notes.h"
#include "model/service.h"
#include "volumes/step_volumes.h"
#include "volumes/task_mounts.h"

namespace swarm::volumes {
namespace {

constexpr std::string_view kStagedId = "pre-start/";

// A staged volume belongs to a slot of no service. Its name begins with the task's own stack, so a
// task cannot reach the volumes of another stack by naming one of its services.
pb::Mount StagedMount(const std::string& service, const std::string& target, const pb::Task& task) {
  const std::string& stack = model::StackOf(task);
  pb::Task slot;
  slot.set_service_id(std::string(kStagedId) + service);
  slot.set_slot(1);
  slot.mutable_service_annotations()->set_name(stack + "_pre-start");
  model::SetStack(stack, slot.mutable_service_annotations()->mutable_labels());
  conditions::Set(conditions::SlotVolumes::kYes, &slot);
  pb::Mount mount;
  mount.set_type(pb::Mount::VOLUME);
  mount.set_target(target);
  return WithSlotSource(slot, std::move(mount));
}

}  // namespace

void AddStagedVolumes(const std::vector<std::string>& image_volumes, pb::Task* task) {
  auto staging = StagingOf(model::Of(*task));
  if (!staging || model::StackOf(*task).empty()) return;
  staging->paths.append_range(image_volumes);
  for (const std::string& written : staging->paths) {
    const std::string path = model::CleanPath(written);
    if (!path.starts_with('/') || model::Of(*task).MountAt(path)) continue;
    *task->mutable_spec()->mutable_container()->add_mounts() =
        StagedMount(staging->service, path, *task);
  }
}

std::string ServiceOfStaged(const NodeVolume& volume) {
  const std::string& id = volume.slot().service_id();
  return id.starts_with(kStagedId) ? id.substr(kStagedId.size()) : "";
}

bool IsStagedFor(const NodeVolume& volume, const std::string& service, const pb::Task& task) {
  return volume.kind() == NodeVolume::SLOT && volume.slot().target().starts_with('/') &&
         volume.name() == StagedMount(service, volume.slot().target(), task).source();
}

}  // namespace swarm::volumes
