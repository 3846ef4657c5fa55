// Shared code for executors whose volumes are folders: sizes, archives, and the folders that were
// created for bind mounts. An executor derives from DiskVolumeStore, and owns an object that
// derives from DiskVolumes. All file access runs in the program swarm-volume, so a hung network
// share blocks no loop.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "task_io/pump.h"
#include "volumes/store.h"
#include "volumes/task_mounts.h"

namespace swarm::volumes {

class Helper;
class Prober;
class SizeCache;

// The warning for a shadowed volume: its folder has files, but a mount with options hides them.
// Such a volume is not copied, because the copy might hold the wrong files.
inline constexpr const char* kShadowedWarning =
    "it has files of its own, but a service mounts it with options and sees other files; empty its "
    "folder, or give that service's volume another name and restart swarmd on the node";

// Threading: [loop], callbacks too. The owner stops the loop and the pump before it destroys this.
class DiskVolumes {
 public:
  using Done = Function<void(Status)>;
  using Found = Function<void(Result<NodeVolume>)>;
  using Listed = Function<void(Result<std::vector<NodeVolume>>)>;
  using Probed = Function<void(std::vector<FolderProbe>)>;

  virtual ~DiskVolumes();

  // Records the sources of bind mounts. Call it before these folders are created. The folders of a
  // Compose project, and those that the node creates, are then listed as volumes of the kind FOLDER
  // whenever they exist.
  void NoteFolders(const std::vector<BindFolder>& folders, Done done);

 protected:
  struct ImportPlace {
    std::string parent;  // holds temporary folders; it is on the file system of `path`
    std::string path;
  };

  // [blocking] With an empty `state_dir`, no folders are noted.
  DiskVolumes(Runtime& runtime, std::shared_ptr<Loop> loop, task_io::Pump& pump,
              const std::string& state_dir);

  // List and Find set the path of a volume if this machine has its files.
  virtual void List(Listed done) = 0;
  virtual void Find(const std::string& name, Found done) = 0;
  // Is called only if no volume has that name.
  virtual void Create(const NodeVolume& volume, Done done) = 0;
  virtual void Remove(const std::string& name, Done done) = 0;
  // Says where a volume without options has its files, or would have them.
  virtual void PlaceImport(const std::string& name, Function<void(Result<ImportPlace>)> done) = 0;
  // Is called just before the imported files move to the path from PlaceImport. The volume may
  // already exist.
  virtual void RegisterImport(const NodeVolume& volume, Done done) = 0;
  // `probes` lists the processes outside of tasks that can write to each path. An executor
  // overrides this to correct those lists, if its engine can identify the processes' containers.
  virtual void NameWriters(const std::vector<std::string>& /*paths*/,
                           std::vector<FolderProbe> probes, Probed done) {
    done(std::move(probes));
  }

  // Deletes the folders in `parent` that are named with kTemporaryPrefix, in the background.
  void Sweep(const std::string& parent);
  static Status NoSuchVolume(const std::string& name);
  static Status OnAnotherMachine(const std::string& name);

 private:
  friend class DiskVolumeStore;

  void ListWithFolders(bool fresh_sizes, Listed done);
  void Inspect(const std::string& name, bool measure, Found done);
  void Probe(const std::vector<std::string>& paths, Probed done);
  void CreateIfAbsent(const NodeVolume& volume, Done done);
  void RemoveOrForget(const std::string& name, Done done);
  void Export(const std::string& name, StreamOpened opened);
  void Import(const NodeVolume& volume, StreamOpened opened);
  void ImportAt(const ImportPlace& place, const NodeVolume& volume, StreamOpened opened);
  void Operate(FileOperation operation, StreamOpened opened);
  void ChangeFolders(std::vector<helper::FolderChange> changes, Done done);
  void ApplyFolderRecords(const std::string& records, bool are_new);

  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<Helper> helper_;
  const std::unique_ptr<SizeCache> sizes_;
  const std::unique_ptr<Prober> prober_;
  const std::string folder_list_;  // the path of the file that lists the folders
  // Maps each folder's path to the name of its project's stack, or to an empty string.
  std::map<std::string, std::string> folders_;
};

// Passes each call to the loop of a DiskVolumes.
class DiskVolumeStore : public VolumeStore {
 public:
  void ListVolumes(bool fresh_sizes, DiskVolumes::Listed done) noexcept final;
  void InspectVolume(std::string name, bool measure, DiskVolumes::Found done) noexcept final;
  void CreateVolume(NodeVolume volume, DiskVolumes::Done done) noexcept final;
  void RemoveVolume(std::string name, DiskVolumes::Done done) noexcept final;
  void ExportVolume(std::string name, StreamOpened opened) noexcept final;
  void ImportVolume(NodeVolume volume, StreamOpened opened) noexcept final;
  void OpenFileOperation(FileOperation&& operation, StreamOpened opened) noexcept final;
  void ProbeFolders(const std::vector<std::string>& paths, DiskVolumes::Probed done) noexcept final;

 private:
  // [any] Called once the executor has started.
  virtual DiskVolumes& disk_volumes() = 0;

  template <class Method, class... Arguments>
  void PostCall(Method method, Arguments... arguments);
};

}  // namespace swarm::volumes
