// Maps the mounts of a task to the local volumes on its node. Threading: [any]; pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "swarm/executor.h"
#include "volumes/store.h"

namespace swarm::volumes {

// The agent sets this label in a task's annotations if the task's anonymous volumes belong to its
// slot. The agent decides once, so the answer is the same after a restart without a manager.
inline constexpr const char* kSlotVolumesLabel = "swarm.slot-volumes";
// The value of that label for a task that may have been created without it. The executor then
// gives the task's existing anonymous volumes to its slot, without stopping the task.
inline constexpr const char* kAdoptSlotVolumes = "adopt";
// The agent also sets this label. Each line of its value is the source of a bind mount that is
// another executor's volume.
inline constexpr const char* kBorrowedLabel = "swarm.borrowed-volumes";

bool HasSlotVolumes(const pb::Task& task);
bool AdoptsSlotVolumes(const pb::Task& task);
bool IsBorrowed(const pb::Task& task, const std::string& folder);
// Whether the mount is a volume of the driver `local` without options.
bool IsPlainVolume(const pb::Mount& mount);
// Adds a mount without a source for each VOLUME of an image at which nothing is mounted.
void AddImageVolumes(const std::vector<std::string>& paths, pb::ContainerSpec* spec);
// If the mount refers to a volume of the task's slot, returns the mount with that volume's labels
// and name, such as "shop_db.1.var-lib-mysql.5c1f09ab". Returns any other mount unchanged.
pb::Mount WithSlotSource(const pb::Task& task, pb::Mount mount);
// Returns false if `name` cannot be the name of a slot's volume.
bool MayNameSlotVolume(const std::string& name);
// Returns the volume that the mount creates. The mount must have a source.
NodeVolume VolumeOf(const pb::Mount& mount);
// Returns the ordinary volume that keeps a task's anonymous volume if the slot cannot adopt it,
// because the slot's volume `taken` already exists.
NodeVolume SpareVolume(const NodeVolume& taken, const std::string& task_id);

inline constexpr const char* kNamespaceLabel = "com.docker.stack.namespace";

// The source of a writable bind mount, which may count as a NodeVolume::FOLDER.
struct BindFolder {
  std::string path;
  // A Compose project's folder always counts. Any other folder counts only if the node creates it.
  bool of_project = false;
  std::string stack{};
};
std::vector<BindFolder> BindFoldersOf(const pb::Task& task);

// Mounts and Docker Engines can record a volume's slot only in labels. These two functions convert
// between the slot and those labels.
std::map<std::string, std::string> LabelsWithSlot(const NodeVolume& volume);
void TakeSlotFromLabels(NodeVolume* volume);

// Whether the option `o` has the flag.
bool HasMountFlag(const NodeVolume& volume, const std::string& flag);
// Returns the folder of a volume with the option `o=bind`, and "" for any other volume.
std::string BoundFolder(const NodeVolume& volume);
Status CheckVolumeName(const std::string& name);
// Normalizes a path: "data", "/data/" and "/a/../data" all become "/data".
std::string CleanPath(const std::string& path);

}  // namespace swarm::volumes
