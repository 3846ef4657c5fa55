#include "volumes/task_mounts.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/encoding.h"
#include "conditions/task_notes.h"
#include "conditions/volume_notes.h"
#include "model/service.h"

namespace swarm::volumes {
namespace {

constexpr std::string_view kNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";

std::string NamePart(const std::string& text) {
  constexpr std::size_t kLongest = 63;
  std::string out = text.substr(0, kLongest);
  std::ranges::replace_if(out, [](char c) { return !kNameCharacters.contains(c); }, '-');
  return out;
}

// Returns the end of the name of a slot's anonymous volume. Existing data is found by that name, so
// its format must never change.
std::string SlotSuffix(const NodeVolume::Slot& slot) {
  return "." + std::to_string(slot.number()) + "." +
         NamePart(model::CleanPath(slot.target()).substr(1)) + "." +
         base::FormatHex(base::Crc32c(slot.service_id() + slot.target()), 8);
}

}  // namespace

void AddImageVolumes(const std::vector<std::string>& paths, pb::ContainerSpec* spec) {
  for (const std::string& path : paths) {
    const std::string target = model::CleanPath(path);
    if (std::ranges::contains(model::MountsOf(*spec), target, &model::Mount::target)) continue;
    pb::Mount& mount = *spec->add_mounts();
    mount.set_type(pb::Mount::VOLUME);
    mount.set_target(target);
  }
}

pb::Mount WithSlotSource(const pb::Task& task, pb::Mount mount) {
  if (!mount.source().empty() || !model::Mount(mount).IsPlainVolume() ||
      !conditions::HasSlotVolumes(task))
    return mount;
  NodeVolume volume;
  volume.set_kind(NodeVolume::SLOT);
  volume.mutable_slot()->set_service_id(task.service_id());
  volume.mutable_slot()->set_number(task.slot());
  volume.mutable_slot()->set_target(model::CleanPath(mount.target()));
  mount.set_source(NamePart(task.service_annotations().name()) + SlotSuffix(volume.slot()));
  auto& labels = *mount.mutable_volume_options()->mutable_labels();
  for (const auto& [key, value] : LabelsWithSlot(volume)) labels[key] = value;
  if (const std::string& stack = model::StackOf(task); !stack.empty())
    model::SetStack(stack, &labels);
  return mount;
}

bool MayNameSlotVolume(const std::string& name) { return std::ranges::count(name, '.') >= 3; }

NodeVolume VolumeOf(const pb::Mount& mount) {
  NodeVolume volume;
  volume.set_name(mount.source());
  volume.set_driver(std::string(model::Mount(mount).driver()));
  *volume.mutable_options() = model::Mount(mount).driver_options();
  *volume.mutable_labels() = mount.volume_options().labels();
  TakeSlotFromLabels(&volume);
  return volume;
}

NodeVolume SpareVolume(const NodeVolume& taken, const std::string& task_id) {
  NodeVolume spare;
  spare.set_name(taken.name() + "-" + NamePart(task_id));
  *spare.mutable_labels() = taken.labels();
  return spare;
}

std::vector<BindFolder> BindFoldersOf(const pb::Task& task) {
  std::vector<BindFolder> out;
  const model::Workload workload = model::Of(task);
  for (const model::Mount& mount : workload.Mounts()) {
    if (!mount.Is(model::Mount::Kind::kFolder) || !mount.writable()) continue;
    const bool of_project = workload.IsPathOfProject(mount, task.node_id());
    if (of_project || (mount.spec().bind_options().createmountpoint() && mount.HoldsData()))
      out.push_back({mount.source(), of_project, workload.stack()});
  }
  return out;
}

std::map<std::string, std::string> LabelsWithSlot(const NodeVolume& volume) {
  std::map<std::string, std::string> labels(volume.labels().begin(), volume.labels().end());
  if (volume.kind() != NodeVolume::SLOT) return labels;
  const NodeVolume::Slot& slot = volume.slot();
  conditions::Set(conditions::SlotOwner{slot.service_id(), slot.number(), slot.target()}, &labels);
  return labels;
}

void TakeSlotFromLabels(NodeVolume* volume) {
  const conditions::SlotOwner owner = conditions::SlotOwnerOf(volume->labels());
  NodeVolume::Slot slot;
  slot.set_service_id(owner.service_id);
  slot.set_number(owner.number);
  slot.set_target(owner.target);
  // Check the name too. A slot's volume is removed with its service, and that must not happen to a
  // volume that merely has copies of the labels.
  if (slot.service_id().empty() || !volume->name().ends_with(SlotSuffix(slot))) return;
  volume->set_kind(NodeVolume::SLOT);
  *volume->mutable_slot() = slot;
  conditions::ClearSlotOwner(volume->mutable_labels());
}

Status CheckVolumeName(const std::string& name) {
  if (!name.empty() && name.find_first_not_of(kNameCharacters) == std::string::npos &&
      name.front() != '.' && name.front() != '-') {
    return Status::Ok();
  }
  return {Code::kInvalidArgument,
          "\"" + name + "\" is not a volume name: only letters, digits, \"_\", \".\" and \"-\""};
}

}  // namespace swarm::volumes
