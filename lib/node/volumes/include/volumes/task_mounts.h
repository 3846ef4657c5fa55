// Which local volumes the mounts of a task stand for on its node. Threading: [any]; pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "swarm/executor.h"
#include "volumes/store.h"

namespace swarm::volumes {

// The agent sets this label of a task's annotations if the task's volumes without a name belong to
// its slot. It decides once, so the answer is the same after a restart without a manager.
inline constexpr const char* kSlotVolumesLabel = "swarm.slot-volumes";
// Another such label. Each line is the source of a bind mount that is another executor's volume.
inline constexpr const char* kBorrowedLabel = "swarm.borrowed-volumes";

bool HasSlotVolumes(const pb::Task& task);
bool IsBorrowed(const pb::Task& task, const std::string& folder);
// Whether the mount is a volume of the driver `local` without options.
bool IsPlainVolume(const pb::Mount& mount);
// Adds a mount without a source for each VOLUME of an image at which nothing is mounted.
void AddImageVolumes(const std::vector<std::string>& paths, pb::ContainerSpec* spec);
// If the mount stands for a volume of the task's slot, returns it with that volume's labels and
// name, such as "shop_db.1.var-lib-mysql.5c1f09ab". Returns any other mount as it is.
pb::Mount WithSlotSource(const pb::Task& task, pb::Mount mount);
// False if no such volume has this name.
bool MayNameSlotVolume(const std::string& name);
// The volume that a mount with a source creates.
NodeVolume VolumeOf(const pb::Mount& mount);

inline constexpr const char* kNamespaceLabel = "com.docker.stack.namespace";

// The source of a writable bind mount that may be a FOLDER.
struct BindFolder {
  std::string path;
  // A folder of a Compose project is one in any case; another only if the node has to create it.
  bool of_project = false;
  std::string stack{};
};
std::vector<BindFolder> BindFoldersOf(const pb::Task& task);

// Mounts and Docker Engines have only labels to name a volume's slot. These convert both ways.
std::map<std::string, std::string> LabelsWithSlot(const NodeVolume& volume);
void TakeSlotFromLabels(NodeVolume* volume);

// Whether the option `o` has the flag.
bool HasMountFlag(const NodeVolume& volume, const std::string& flag);
// The folder of a volume with the option `o=bind`, or "".
std::string BoundFolder(const NodeVolume& volume);
Status CheckVolumeName(const std::string& name);
// "/data" of "data", "/data/" and "/a/../data".
std::string CleanPath(const std::string& path);

}  // namespace swarm::volumes
