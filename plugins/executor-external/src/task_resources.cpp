#include "task_resources.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstring>
#include <utility>

#include "base/bundled.h"
#include "base/child_process.h"
#include "kept_mounts.h"
#include "model/service.h"
#include "supervisor/process_core.h"
#include "supervisor/system.h"
#include "supervisor/task_names.h"
#include "supervisor/task_network.h"
#include "volumes/temporary_folder.h"

namespace swarm::executor_external {
namespace {

constexpr const char* kRuntimeFolder = "/run/swarmd";

supervisor::NodeRules RulesFor(const std::string& folder) {
  supervisor::NodeRules rules;
  rules.state_dir = folder;
  return rules;
}

// Opens a folder below the task's root. Symlinks are resolved as the task would resolve them.
base::Fd OpenFolderIn(const std::string& root, const std::string& path) {
  const base::Fd top(open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  open_how how{};
  how.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
  how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_XDEV;
  return base::Fd(
      static_cast<int>(syscall(SYS_openat2, top.get(), path.c_str(), &how, sizeof how)));
}

// Copies with `cp -a`, which keeps owners, modes, hard links and extended attributes, also those of
// the folder itself.
Status CopyFolder(const base::Fd& from, const std::string& to) {
  const base::Captured run =
      base::Capture({.command = {base::Bundled("/bin/cp"), "-a", "/proc/self/fd/0/.", to},
                     .descriptors = {from.get(), base::kDevNull, base::kDevNull}},
                    {.most_output = 500, .joins_errors = true});
  if (run.error != 0)
    return {Code::kUnknown, std::string("cannot run cp: ") + std::strerror(run.error)};
  if (run.status != 0) return {Code::kUnknown, run.output.substr(0, run.output.find('\n'))};
  const base::Fd copy(open(to.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (syncfs(copy.get()) == 0) return Status::Ok();
  return {Code::kUnknown, supervisor::WithErrno("cannot write " + to)};
}

}  // namespace

TaskResources::TaskResources(Runtime& runtime, Logger log, const std::string& folder,
                             TaskNetworks* networks, images::Images* images)
    : files_(runtime.files()),
      log_(std::move(log)),
      paths_{folder, std::string(kRuntimeFolder) + "/external" + supervisor::SuffixOf(folder)},
      networks_(networks),
      images_(images),
      rules_(RulesFor(folder)),
      pump_(runtime),
      loop_(runtime.NewLoop("external-files", LoopKind::kBlocking)),
      volumes_(runtime, loop_, pump_, rules_) {
  loop_->Post([this] { volumes_.CleanUp(); });
}

void TaskResources::Stop() {
  loop_->Stop();
  pump_.Stop();
}

// Creates the task's folder. Other users get no access to it, because a task may leave setuid
// programs there.
Status TaskResources::CreateFolder(const std::string& id) {
  (void)files_.CreateDirectory(kRuntimeFolder, 0755);
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(paths_.state + "/tasks", 0700));
  return files_.CreateDirectory(paths_.Folder(id), 0700);
}

void TaskResources::ProvideRoot(pb::Task task, std::vector<std::string> layers,
                                Function<void(Status)> done) {
  loop_->Post([this, task = std::move(task), layers = std::move(layers),
               done = std::move(done)]() mutable { done(MountRoot(task, layers)); });
}

Status TaskResources::MountRoot(const pb::Task& task, const std::vector<std::string>& layers) {
  const std::string folder = paths_.Folder(task.id());
  SWARM_RETURN_IF_ERROR(CreateFolder(task.id()));
  pb::ContainerSpec spec = task.spec().container();
  spec.clear_pull_options();
  if (!supervisor::WriteAtomically(folder + "/spec", spec.SerializeAsString(), false)) {
    return {Code::kUnknown, supervisor::WithErrno("cannot write " + folder + "/spec")};
  }
  if (IsMounted(paths_.Root(task.id()))) return Status::Ok();
  SWARM_RETURN_IF_ERROR(files_.RemoveAll(folder + "/layer"));
  return MountImage(layers, folder + "/layer", paths_.Root(task.id()));
}

std::optional<pb::ContainerSpec> TaskResources::SpecWithImage(const std::string& id) const {
  const std::string bytes = supervisor::ReadWhole(paths_.Folder(id) + "/spec");
  pb::ContainerSpec spec;
  if (bytes.empty() || !spec.ParseFromString(bytes)) return std::nullopt;
  return spec;
}

void TaskResources::ProvideVolumes(pb::Task task, TaskPlan plan, Function<void(Status)> done) {
  auto create = [this, id = task.id(), plan = std::move(plan)]() -> Status {
    for (const std::string& source : plan.bind_sources_to_create) {
      if (!files_.Exists(source)) SWARM_RETURN_IF_ERROR(files_.CreateDirectory(source, 0755));
    }
    for (const PlannedVolume& planned : plan.volumes) {
      const std::string& target = plan.message.mounts(planned.mount).target();
      if (const Status made = CreateVolume(id, planned, target); !made.ok()) {
        return made.WithContext("the volume at " + target);
      }
    }
    return Status::Ok();
  };
  Function<void(Status)> noted = [create = std::move(create),
                                  done = std::move(done)](const Status& status) mutable {
    done(status.ok() ? create() : status);
  };
  loop_->Post([this, task = std::move(task), noted = std::move(noted)]() mutable {
    const std::vector<volumes::BindFolder> folders = volumes::BindFoldersOf(task);
    if (folders.empty()) return noted(Status::Ok());
    volumes_.NoteFolders(folders, std::move(noted));
  });
}

void TaskResources::AdoptVolumes(pb::Task task) {
  loop_->Post([this, task = std::move(task)] {
    const pb::ContainerSpec spec = SpecWithImage(task.id()).value_or(task.spec().container());
    const Status adopted =
        volumes_.AdoptAnonymousVolumes(task, {spec.mounts().begin(), spec.mounts().end()});
    if (adopted.ok()) return;
    log_.Warn("A task's volumes cannot be given to its slot yet",
              {{"task.id", task.id()}, {"error", adopted.message()}});
  });
}

// Creates a volume, and fills a new volume from the image. The copied files are moved into place
// only when they are complete, so no task sees a partial volume.
Status TaskResources::CreateVolume(const std::string& id, const PlannedVolume& planned,
                                   const std::string& target) {
  if (planned.borrowed) return Status::Ok();
  const bool named = !planned.volume.name().empty();
  const std::string parent = supervisor::FolderOf(planned.path);
  if (!named) SWARM_RETURN_IF_ERROR(CreateFolder(id));
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(parent, 0700));
  // Whether the volume exists is known only after its adoption.
  if (named) SWARM_RETURN_IF_ERROR(volumes_.FinishAdoptionOf(planned.volume.name()));
  const bool fills = planned.copy_image && !files_.Exists(planned.path);
  const base::Fd image = fills ? OpenFolderIn(paths_.Root(id), target) : base::Fd();
  std::string temporary;
  const base::Fd lock = image ? volumes::CreateTemporaryFolder(parent, &temporary) : base::Fd();
  if (image && !lock) return {Code::kUnknown, supervisor::WithErrno("cannot write to " + parent)};
  const std::string copy = temporary + "/data";
  Status status = image ? CopyFolder(image, copy) : Status::Ok();
  supervisor::Plan unused;
  if (status.ok()) {
    status = named ? volumes_.Mount(planned.volume, &unused)
                   : files_.CreateDirectory(planned.path, 0755);
  }
  if (!image) return status;
  if (status.ok()) status = files_.Rename(copy, planned.path);
  (void)files_.RemoveAll(temporary);
  return status.ok() ? files_.SyncDirectory(parent) : status;
}

void TaskResources::Connect(const pb::Task& task, Function<void(Result<ConnectedTask>)> done) {
  if (model::Of(task).HasNoNetwork()) return done(ConnectedTask());
  networks_->Connect(
      supervisor::RequestToConnect(task, paths_.Namespace(task.id())),
      [loop = std::weak_ptr(loop_),
       done = std::move(done)](Result<ConnectedTask> connected) mutable {
        const auto alive = loop.lock();
        if (!alive) return;
        alive->Post([done = std::move(done), connected = std::move(connected)]() mutable {
          done(std::move(connected));
        });
      });
}

Status TaskResources::CreateNamespace(const std::string& id) {
  const std::string path = paths_.Namespace(id);
  if (IsMounted(path)) return Status::Ok();
  SWARM_RETURN_IF_ERROR(CreateFolder(id));
  SWARM_RETURN_IF_ERROR(MountNewNetwork(path));
  return supervisor::WriteForAll(paths_.Folder(id) + "/namespace", IdOfNamespace(path));
}

// Mounts the task's namespace again if necessary. A swarmd that gets a new mount namespace at each
// start does not see the mounts of its previous run.
Status TaskResources::FindNamespace(const std::string& id, int pid) {
  if (IsMounted(paths_.Namespace(id))) return Status::Ok();
  const std::string own = "/proc/" + std::to_string(pid) + "/ns/net";
  const std::string made = supervisor::ReadWhole(paths_.Folder(id) + "/namespace");
  if (!made.empty() && IdOfNamespace(own) == made) return MountNetwork(own, paths_.Namespace(id));
  return {Code::kNotFound,
          "its network namespace is gone; replace the task with `swarmctl service update --force`"};
}

void TaskResources::ProvideNetwork(pb::Task task, std::string hostname,
                                   Function<void(Result<pb::PortStatus>)> done) {
  // Put the hostname into the task's hosts file, because many servers look up their own name before
  // they listen.
  pb::Task named = task;
  named.mutable_spec()->mutable_container()->set_hostname(std::move(hostname));
  auto write = [this, named = std::move(named),
                done = std::move(done)](const Result<ConnectedTask>& connected) mutable {
    if (!connected.ok()) return done(connected.status());
    const Status written =
        supervisor::WriteNameFiles(named, networks_, *connected, paths_.Folder(named.id()));
    if (!written.ok()) return done(written);
    done(connected->ports);
  };
  loop_->Post([this, task = std::move(task), write = std::move(write)]() mutable {
    if (const Status made = CreateNamespace(task.id()); !made.ok()) return write(made);
    Connect(task, std::move(write));
  });
}

void TaskResources::Reconnect(pb::Task task, int pid, Function<void(Result<pb::PortStatus>)> done) {
  loop_->Post([this, task = std::move(task), pid, done = std::move(done)]() mutable {
    if (const Status found = FindNamespace(task.id(), pid); !found.ok()) return done(found);
    Connect(task, [done = std::move(done)](const Result<ConnectedTask>& connected) mutable {
      if (!connected.ok()) return done(connected.status());
      done(connected->ports);
    });
  });
}

Status TaskResources::ReleaseNow(const std::string& id) {
  SWARM_RETURN_IF_ERROR(Unmount(paths_.Namespace(id)));
  SWARM_RETURN_IF_ERROR(Unmount(paths_.Root(id)));
  (void)rmdir(paths_.Mounts(id).c_str());
  (void)rmdir(paths_.mounts.c_str());
  if (images_ != nullptr) images_->Release(id);
  return files_.RemoveAll(paths_.Folder(id) + "/layer");
}

void TaskResources::Release(const std::string& id, Function<void()> done) {
  loop_->Post([this, id, done = std::move(done)]() mutable {
    if (const Status released = ReleaseNow(id); !released.ok()) {
      log_.Warn("A task's resources cannot be freed until the task is removed",
                {{"task.id", id}, {"error", released.message()}});
    }
    done();
  });
}

void TaskResources::Remove(const std::string& id, Function<void(Status)> done) {
  loop_->Post([this, id, done = std::move(done)]() mutable {
    Status status = ReleaseNow(id);
    if (status.ok()) status = volumes_.FinishAdoptions(id);
    done(status.ok() ? files_.RemoveAll(paths_.Folder(id)) : status);
  });
}

std::vector<std::string> TaskResources::List() const {
  auto names = files_.List(paths_.state + "/tasks");
  return names.ok() ? *std::move(names) : std::vector<std::string>();
}

}  // namespace swarm::executor_external
