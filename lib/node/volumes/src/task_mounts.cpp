#include "volumes/task_mounts.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/crc32c.h"
#include "base/encoding.h"
#include "base/strings.h"
#include "project/labels.h"
#include "volumes/ties.h"

namespace swarm::volumes {
namespace {

constexpr std::string_view kNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
constexpr const char* kSlotServiceLabel = "swarm.slot.service";
constexpr const char* kSlotNumberLabel = "swarm.slot.number";
constexpr const char* kSlotTargetLabel = "swarm.slot.target";

std::string NamePart(const std::string& text) {
  constexpr std::size_t kLongest = 63;
  std::string out = text.substr(0, kLongest);
  std::ranges::replace_if(out, [](char c) { return !kNameCharacters.contains(c); }, '-');
  return out;
}

// Returns the end of the name of a slot's anonymous volume. Existing data is found by that name, so
// its format must never change.
std::string SlotSuffix(const NodeVolume::Slot& slot) {
  return "." + std::to_string(slot.number()) + "." + NamePart(CleanPath(slot.target()).substr(1)) +
         "." + base::FormatHex(base::Crc32c(slot.service_id() + slot.target()), 8);
}

std::string ValueIn(const google::protobuf::Map<std::string, std::string>& map, const char* key) {
  const auto found = map.find(key);
  return found == map.end() ? "" : found->second;
}

}  // namespace

bool HasSlotVolumes(const pb::Task& task) {
  return task.annotations().labels().contains(kSlotVolumesLabel);
}

bool AdoptsSlotVolumes(const pb::Task& task) {
  return ValueIn(task.annotations().labels(), kSlotVolumesLabel) == kAdoptSlotVolumes;
}

bool IsBorrowed(const pb::Task& task, const std::string& folder) {
  return std::ranges::count(base::Split(ValueIn(task.annotations().labels(), kBorrowedLabel), '\n'),
                            folder) > 0;
}

bool IsPlainVolume(const pb::Mount& mount) {
  const pb::Driver& driver = mount.volume_options().driver_config();
  return mount.type() == pb::Mount::VOLUME && driver.options().empty() &&
         (driver.name().empty() || driver.name() == "local");
}

void AddImageVolumes(const std::vector<std::string>& paths, pb::ContainerSpec* spec) {
  for (const std::string& path : paths) {
    const std::string target = CleanPath(path);
    const bool mounted = std::ranges::any_of(spec->mounts(), [&](const pb::Mount& mount) {
      return CleanPath(mount.target()) == target;
    });
    if (mounted) continue;
    pb::Mount& mount = *spec->add_mounts();
    mount.set_type(pb::Mount::VOLUME);
    mount.set_target(target);
  }
}

pb::Mount WithSlotSource(const pb::Task& task, pb::Mount mount) {
  if (!mount.source().empty() || !IsPlainVolume(mount) || !HasSlotVolumes(task)) return mount;
  NodeVolume volume;
  volume.set_kind(NodeVolume::SLOT);
  volume.mutable_slot()->set_service_id(task.service_id());
  volume.mutable_slot()->set_number(task.slot());
  volume.mutable_slot()->set_target(CleanPath(mount.target()));
  mount.set_source(NamePart(task.service_annotations().name()) + SlotSuffix(volume.slot()));
  auto& labels = *mount.mutable_volume_options()->mutable_labels();
  for (const auto& [key, value] : LabelsWithSlot(volume)) labels[key] = value;
  const std::string stack = ValueIn(task.service_annotations().labels(), kNamespaceLabel);
  if (!stack.empty()) labels[kNamespaceLabel] = stack;
  return mount;
}

bool MayNameSlotVolume(const std::string& name) { return std::ranges::count(name, '.') >= 3; }

NodeVolume VolumeOf(const pb::Mount& mount) {
  NodeVolume volume;
  volume.set_name(mount.source());
  const pb::Driver& driver = mount.volume_options().driver_config();
  if (driver.name() != "local") volume.set_driver(driver.name());
  *volume.mutable_options() = driver.options();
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
  for (const pb::Mount& mount : task.spec().container().mounts()) {
    if (mount.type() != pb::Mount::BIND || mount.readonly()) continue;
    const std::string path = CleanPath(mount.source());
    const bool of_project =
        std::ranges::any_of(task.service_annotations().labels(), [&](const auto& label) {
          return label.first.starts_with(project::kMountLabelPrefix) &&
                 label.second == project::MountLabelValue(task.node_id(), mount.source());
        });
    if (of_project || (mount.bind_options().createmountpoint() && MayHoldData(path))) {
      const auto& labels = task.service_annotations().labels();
      const auto stack = labels.find(kNamespaceLabel);
      out.push_back({path, of_project, stack == labels.end() ? "" : stack->second});
    }
  }
  return out;
}

std::map<std::string, std::string> LabelsWithSlot(const NodeVolume& volume) {
  std::map<std::string, std::string> labels(volume.labels().begin(), volume.labels().end());
  if (volume.kind() != NodeVolume::SLOT) return labels;
  labels[kSlotServiceLabel] = volume.slot().service_id();
  labels[kSlotNumberLabel] = std::to_string(volume.slot().number());
  labels[kSlotTargetLabel] = volume.slot().target();
  return labels;
}

void TakeSlotFromLabels(NodeVolume* volume) {
  auto& labels = *volume->mutable_labels();
  NodeVolume::Slot slot;
  slot.set_service_id(ValueIn(labels, kSlotServiceLabel));
  slot.set_number(std::strtoull(ValueIn(labels, kSlotNumberLabel).c_str(), nullptr, 10));
  slot.set_target(ValueIn(labels, kSlotTargetLabel));
  // Check the name too. A slot's volume is removed with its service, and that must not happen to a
  // volume that merely has copies of the labels.
  if (slot.service_id().empty() || !volume->name().ends_with(SlotSuffix(slot))) return;
  volume->set_kind(NodeVolume::SLOT);
  *volume->mutable_slot() = slot;
  for (const char* key : {kSlotServiceLabel, kSlotNumberLabel, kSlotTargetLabel}) labels.erase(key);
}

bool HasMountFlag(const NodeVolume& volume, const std::string& flag) {
  return std::ranges::count(base::Split(ValueIn(volume.options(), "o"), ','), flag) > 0;
}

std::string BoundFolder(const NodeVolume& volume) {
  const std::string device = ValueIn(volume.options(), "device");
  const bool binds = HasMountFlag(volume, "bind") || HasMountFlag(volume, "rbind");
  return binds && volume.driver().empty() && device.starts_with('/') ? device : "";
}

Status CheckVolumeName(const std::string& name) {
  if (!name.empty() && name.find_first_not_of(kNameCharacters) == std::string::npos &&
      name.front() != '.' && name.front() != '-') {
    return Status::Ok();
  }
  return {Code::kInvalidArgument,
          "\"" + name + "\" is not a volume name: only letters, digits, \"_\", \".\" and \"-\""};
}

std::string CleanPath(const std::string& path) {
  std::string out = std::filesystem::path("/" + path).lexically_normal();
  while (out.starts_with("//")) out.erase(0, 1);
  if (out.size() > 1 && out.back() == '/') out.pop_back();
  return out;
}

}  // namespace swarm::volumes
