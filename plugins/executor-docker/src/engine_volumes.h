// The volumes of the engine. The engine's API cannot access a volume's files, so measuring and
// copying volumes work only if the engine is on this machine.
//
// An engine can neither rename nor label an existing volume. A slot therefore adopts an anonymous
// volume (SlotVolumes::kAdopt) through a *pointer*: an empty volume with the slot's name and
// labels, whose note kStoredIn names the anonymous volume. Only this class sees both.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coroutines/async.h"
#include "inspect.h"
#include "link.h"
#include "swarmd/v1/images.pb.h"
#include "volumes/disk_volumes.h"

namespace swarm::executor_docker {

using volumes::FolderProbe;
using volumes::NodeVolume;

// Recognizes anonymous volumes by their names, because older engines do not label them.
bool IsAnonymousVolume(const std::string& name);
// `container` is a row of GET /containers/json.
std::string NameOfContainer(const nlohmann::json& container);

class EngineVolumes final : public volumes::DiskVolumes {
 public:
  // `local` says whether the engine is on this machine.
  EngineVolumes(Runtime& runtime, std::shared_ptr<Loop> loop, task_io::Pump& pump, Link& link,
                bool local, const std::string& state_dir);

  void SetNode(const std::string& id) { node_id_ = id; }
  // Records the anonymous volumes that the task mounts by name. List omits all other anonymous
  // volumes. Also records a task whose volumes are to be adopted.
  void NoteMounts(const std::shared_ptr<const pb::Task>& task);
  // Records the task if its container has anonymous volumes that may belong to its slot.
  void NoteContainer(const std::shared_ptr<const pb::Task>& task, const MountedVolumes& mounted);
  // Gives the task's slot the anonymous volumes of a container of Docker Compose, unless the slot
  // has volumes of its own at these paths. `named` has the mounts of the task's container, with
  // their names. Fails while the container runs.
  Async<Status> TakeOver(pb::Task task, pb::ContainerSpec named,
                         swarmd::v1::EngineReport::Container predecessor);
  // Makes the mounts of pointers mount the volumes that have the files.
  Async<Status> FollowPointers(pb::ContainerSpec* spec);
  // Returns whether a container with these mounts must be removed without its anonymous volumes.
  Async<Result<bool>> HasAdoptedVolume(MountedVolumes mounted);
  // Calls NoteFolders, in a form that a coroutine can await.
  Future<Status> AwaitNotedFolders(const std::vector<volumes::BindFolder>& folders);
  // Examines a request to POST /volumes/create and its reply. Returns whether the engine has
  // ignored the options and kept those of an existing volume. The volume's description then says
  // so.
  bool NoteIgnoredOptions(const nlohmann::json& body, const engine::Reply& reply);

 private:
  using Pointers = std::map<std::string, std::string>;  // the adopted volumes, by their pointers

  void List(Listed done) override;
  void Find(const std::string& name, Found done) override;
  void Create(const NodeVolume& volume, Done done) override;
  void Remove(const std::string& name, Done done) override;
  void PlaceImport(const std::string& name, Function<void(Result<ImportPlace>)> done) override;
  void RegisterImport(const NodeVolume& volume, Done done) override;
  void NameWriters(const std::vector<std::string>& paths, std::vector<FolderProbe> probes,
                   Probed done) override;

  Async<Result<nlohmann::json>> AskJson(engine::Request request);
  // Creates the pointers that the containers of `holders_` lack, and adds them to `pointers`.
  Async<Status> Adopt(Pointers* pointers);
  // Returns whether the volume points to `anonymous` afterwards. An existing volume is not changed.
  Async<Result<bool>> CreatePointer(NodeVolume volume, std::string anonymous);
  // Also creates the missing pointers.
  Async<Result<Pointers>> AskPointers();
  // Returns the name of the volume that has the files of volume `name`.
  Async<Result<std::string>> AskStoredName(std::string name);
  Async<Result<std::vector<NodeVolume>>> AskList();
  Async<Result<NodeVolume>> AskVolume(std::string name);
  // Returns the containers that mount the volume, in any state. Only this node's containers have a
  // task id.
  Async<Result<std::vector<ContainerRow>>> AskUsers(std::string name);
  Async<std::vector<FolderProbe>> AskWriters(std::vector<std::string> paths,
                                             std::vector<FolderProbe> probes);
  Async<Result<ImportPlace>> AskPlace(std::string name);
  Async<Status> SendCreate(NodeVolume volume);
  Async<Status> SendRemove(std::string name);
  Async<Status> Register(NodeVolume volume);
  bool IsOwn(const nlohmann::json& container) const;
  // `stored` describes the volume that has the files. It differs only for a pointer.
  NodeVolume Parse(const nlohmann::json& described, const nlohmann::json& stored) const;

  Link& link_;
  const bool local_;
  std::string node_id_;
  std::set<std::string> mounted_anonymous_volumes_;  // by name
  std::map<std::string, std::string> paths_;         // the paths in the last list, by volume name
  // The tasks whose containers may mount adopted volumes, by ID. No container mounts a pointer, so
  // `docker volume prune` may remove it at any time. It is then created again from these tasks.
  std::map<std::string, std::shared_ptr<const pb::Task>> holders_;
  bool old_imports_removed_ = false;
  // The names of the volumes that a service mounts with other options than the volume has. The
  // engine ignores such options, so the volume is listed with a warning.
  std::set<std::string> ignored_options_;
};

}  // namespace swarm::executor_docker
