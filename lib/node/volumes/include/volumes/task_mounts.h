// Maps the mounts of a task to the local volumes on its node. Threading: [any]; pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "swarm/executor.h"
#include "volumes/store.h"

namespace swarm::volumes {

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

Status CheckVolumeName(const std::string& name);

}  // namespace swarm::volumes
