// The volumes of an executor with supervisors. A volume exists if the state folder has
// `volumes/NAME`. Its options and labels are in `volume-records`, which earlier releases did not
// write. Threading: [loop], which may block.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "supervisor/setup.h"
#include "swarm/files.h"
#include "volumes/disk_volumes.h"

namespace swarm::supervisor {

class VolumeFolders final : public volumes::DiskVolumes {
 public:
  VolumeFolders(Runtime& runtime, std::shared_ptr<Loop> loop, task_io::Pump& pump,
                const NodeRules& rules);

  // Deletes the leftovers of removals and imports that a crash has interrupted.
  void CleanUp();
  // Creates the volume of a task that is about to start. The plan's mounts of the volume get the
  // volume's recorded options, unless they have their own.
  Status Mount(const NodeVolume& wanted, Plan* plan);
  // Records a volume's options and labels from a mount, also for a task of an earlier release.
  void Adopt(const NodeVolume& mounted);
  // Gives the anonymous volumes in the task's folder to its slot: see
  // conditions::SlotVolumes::kAdopt. `mounts` is in the order of the task's plan, which numbers
  // those volumes. After a failure, the next two functions try again.
  Status AdoptAnonymousVolumes(const pb::Task& task, const std::vector<pb::Mount>& mounts);
  // Must succeed before the task's folder is deleted.
  Status FinishAdoptions(const std::string& task_id);
  // Must succeed before a volume of this name is created.
  Status FinishAdoptionOf(const std::string& name);

 private:
  struct Adoption {
    std::string task_id;
    std::string folder;
    NodeVolume volume;
  };

  void List(Listed done) override;
  void Find(const std::string& name, Found done) override;
  void Create(const NodeVolume& volume, Done done) override;
  void Remove(const std::string& name, Done done) override;
  void PlaceImport(const std::string& name, Function<void(Result<ImportPlace>)> done) override;
  void RegisterImport(const NodeVolume& volume, Done done) override;

  std::string PathOf(const std::string& name) const { return parent_ + "/" + name; }
  std::string RecordPathOf(const std::string& name) const { return records_ + "/" + name + ".pb"; }
  // Where an adopted volume has its files if `volumes` is on another file system than `tasks`.
  std::string AdoptedPathOf(const std::string& name) const { return adopted_ + "/" + name; }
  Result<NodeVolume> ReadRecord(const std::string& name);
  Status WriteRecord(const NodeVolume& record);
  Status WriteFirstRecord(const NodeVolume& volume);
  // Describes the volume as a mount without options would see it.
  NodeVolume Describe(NodeVolume record) const;
  Status CreateFolder(const NodeVolume& volume);
  Status MoveIn(const Adoption& adoption);
  Status RemoveFolder(const std::string& name);
  Status RemoveFillMarker(const std::string& name);

  Runtime& runtime_;
  const NodeRules& rules_;
  const std::string parent_;
  const std::string records_;
  const std::string adopted_;
  std::vector<Adoption> adoptions_;          // those that have not succeeded yet
  std::map<std::string, NodeVolume> cache_;  // the records, by name
  // The names of the volumes that were mounted with options since the executor started.
  std::set<std::string> mounted_with_options_;
};

}  // namespace swarm::supervisor
