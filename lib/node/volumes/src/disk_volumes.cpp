#include "volumes/disk_volumes.h"

#include <utility>

#include "base/strings.h"
#include "companion/program.h"
#include "helper.h"
#include "model/mount.h"
#include "model/stack.h"
#include "prober.h"
#include "size_cache.h"
#include "swarm/bind.h"
#include "volumes/task_mounts.h"

namespace swarm::volumes {
namespace {

using ChangeKind = helper::FolderChange::Kind;

NodeVolume FolderVolume(const std::string& path) {
  NodeVolume volume;
  volume.set_kind(NodeVolume::FOLDER);
  volume.set_name(path);
  volume.set_path(path);
  return volume;
}

bool HasDriverConfig(const NodeVolume& volume) {
  return !volume.options().empty() || (!volume.driver().empty() && volume.driver() != "local");
}

Status CheckNotShadowed(const NodeVolume& volume) {
  if (!volume.shadowed()) return Status::Ok();
  return {Code::kFailedPrecondition,
          "volume " + volume.name() + " in " + volume.path() + ": " + kShadowedWarning};
}

Status CheckImportable(const NodeVolume& volume) {
  SWARM_RETURN_IF_ERROR(CheckNotShadowed(volume));
  const std::string folder = volume.name().starts_with('/')
                                 ? volume.name()
                                 : model::BoundFolder(volume.driver(), volume.options());
  if (!folder.empty()) {
    return {
        Code::kFailedPrecondition,
        "the folder " + folder +
            " is a host folder, so an import cannot replace it; unpack the archive there with tar"};
  }
  if (!HasDriverConfig(volume)) return CheckVolumeName(volume.name());
  return {Code::kFailedPrecondition,
          "volume " + volume.name() +
              " has a driver or options, so an import cannot replace its files; copy them into a "
              "task that mounts it, with `swarmctl cp`"};
}

}  // namespace

DiskVolumes::DiskVolumes(Runtime& runtime, std::shared_ptr<Loop> loop, task_io::Pump& pump,
                         const std::string& state_dir)
    : loop_(std::move(loop)),
      helper_(std::make_shared<Helper>(
          loop_, pump, companion::FindProgram(runtime.files(), "swarm-volume", ""))),
      sizes_(std::make_unique<SizeCache>(*loop_, runtime.clock(), *helper_)),
      prober_(std::make_unique<Prober>(*loop_, *helper_)),
      folder_list_(state_dir.empty() ? "" : state_dir + "/bind-folders") {
  if (folder_list_.empty()) return;
  if (const auto records = ReadFile(runtime.files(), folder_list_))
    ApplyFolderRecords(*records, false);
}

DiskVolumes::~DiskVolumes() = default;

Status DiskVolumes::NoSuchVolume(const std::string& name) {
  return {Code::kNotFound, "volume " + name + " not found"};
}

Status DiskVolumes::OnAnotherMachine(const std::string& name) {
  return {Code::kFailedPrecondition,
          "swarmd cannot reach the files of volume " + name +
              ", because its Docker Engine is on another machine; copy them through a task that "
              "mounts it, with `swarmctl cp`"};
}

void DiskVolumes::ListWithFolders(bool fresh_sizes, Listed done) {
  List([this, fresh_sizes, done = std::move(done)](Result<std::vector<NodeVolume>> all) mutable {
    if (!all.ok()) return done(all.status());
    for (const auto& [path, stack] : folders_) {
      all->push_back(FolderVolume(path));
      if (!stack.empty()) model::SetStack(stack, all->back().mutable_labels());
    }
    sizes_->Complete(*std::move(all), fresh_sizes, std::move(done));
  });
}

void DiskVolumes::Inspect(const std::string& name, bool measure, Found done) {
  Found found = [this, measure, done = std::move(done)](Result<NodeVolume> volume) mutable {
    if (!volume.ok() || !measure || volume->path().empty()) return done(std::move(volume));
    sizes_->Measure(*std::move(volume), std::move(done));
  };
  if (name.starts_with('/') && !folder_list_.empty()) return found(FolderVolume(name));
  if (name.empty() || name.starts_with('/') || name.starts_with('.')) {
    return found(NoSuchVolume(name));
  }
  Find(name, std::move(found));
}

void DiskVolumes::Probe(const std::vector<std::string>& paths, Probed done) {
  prober_->Probe(paths,
                 [this, paths, done = std::move(done)](std::vector<FolderProbe> probes) mutable {
                   NameWriters(paths, std::move(probes), std::move(done));
                 });
}

void DiskVolumes::CreateIfAbsent(const NodeVolume& volume, Done done) {
  if (volume.kind() == NodeVolume::FOLDER)
    return NoteFolders({{volume.name(), true}}, std::move(done));
  if (const Status valid = CheckVolumeName(volume.name()); !valid.ok()) return done(valid);
  Find(volume.name(),
       [this, volume = volume, done = std::move(done)](const Result<NodeVolume>& old) mutable {
         if (old.ok())
           return done({Code::kAlreadyExists, "volume " + old->name() + " already exists"});
         if (old.status().code() != Code::kNotFound) return done(old.status());
         Create(volume, std::move(done));
       });
}

void DiskVolumes::RemoveOrForget(const std::string& name, Done done) {
  if (folders_.contains(name)) return ChangeFolders({{ChangeKind::kRemove, name}}, std::move(done));
  if (name.starts_with('/')) return done(Status::Ok());
  Inspect(name, false, [this, done = std::move(done)](const Result<NodeVolume>& volume) mutable {
    if (volume.status().code() == Code::kNotFound) return done(Status::Ok());
    if (!volume.ok()) return done(volume.status());
    sizes_->Forget(volume->path());
    Remove(volume->name(), std::move(done));
  });
}

void DiskVolumes::Export(const std::string& name, StreamOpened opened) {
  Inspect(
      name, false, [this, opened = std::move(opened)](const Result<NodeVolume>& volume) mutable {
        const Status usable = volume.ok() ? CheckNotShadowed(*volume) : volume.status();
        if (!usable.ok()) return opened(usable);
        if (!volume->path().empty()) {
          return helper_->Open("", {helper::Export{{volume->path()}}}, std::move(opened));
        }
        if (!HasDriverConfig(*volume)) return opened(OnAnotherMachine(volume->name()));
        opened(Status(Code::kFailedPrecondition,
                      "volume " + volume->name() +
                          " has a driver or options, so only tasks see its files; copy them from a "
                          "task that mounts it, with `swarmctl cp`"));
      });
}

void DiskVolumes::Import(const NodeVolume& volume, StreamOpened opened) {
  if (const Status valid = CheckImportable(volume); !valid.ok()) return opened(valid);
  auto placed = [this, volume = volume,
                 opened = std::move(opened)](const Result<ImportPlace>& place) mutable {
    if (!place.ok()) return opened(place.status());
    ImportAt(*place, volume, std::move(opened));
  };
  Find(volume.name(), [this, name = volume.name(),
                       placed = std::move(placed)](const Result<NodeVolume>& old) mutable {
    const Status usable = old.ok() ? CheckImportable(*old) : old.status();
    if (!usable.ok() && usable.code() != Code::kNotFound) return placed(usable);
    PlaceImport(name, std::move(placed));
  });
}

void DiskVolumes::ImportAt(const ImportPlace& place, const NodeVolume& volume,
                           StreamOpened opened) {
  const auto staged = [this, path = place.path, volume](StagedAnswer answer) {
    sizes_->Forget(path);
    RegisterImport(volume, [answer = std::move(answer)](const Status& status) mutable {
      status.ok() ? answer(std::vector<helper::Writer>()) : answer(status);
    });
  };
  helper_->Open(place.parent,
                {helper::Import{place.path, volume.size().disk_bytes()},
                 Bind(loop_, std::weak_ptr(helper_), staged)},
                std::move(opened));
}

void DiskVolumes::Operate(FileOperation operation, StreamOpened opened) {
  PlaceImport("any", [this, operation = std::move(operation),
                      opened = std::move(opened)](const Result<ImportPlace>& place) mutable {
    if (!place.ok()) return opened(place.status());
    helper_->Open(place->parent, std::move(operation), std::move(opened));
  });
}

void DiskVolumes::Sweep(const std::string& parent) {
  helper_->Run({parent, helper::Sweep{}}, [](const std::string&) {}, [](const Status&) {});
}

void DiskVolumes::NoteFolders(const std::vector<BindFolder>& folders, Done done) {
  std::vector<helper::FolderChange> unknown;
  for (const BindFolder& folder : folders) {
    const auto known = folders_.find(folder.path);
    if (known == folders_.end())
      unknown.push_back(
          {folder.of_project ? ChangeKind::kAdd : ChangeKind::kAddIfMissing, folder.path});
    // Record the stack too. After the cluster is restored from an older backup, only the node knows
    // which stack owns the folder.
    const bool has_stack = folder.of_project && CheckVolumeName(folder.stack + "_").ok();
    if (has_stack && (known == folders_.end() || known->second.empty()))
      unknown.push_back({ChangeKind::kSetStack, folder.path, folder.stack});
  }
  if (unknown.empty() || folder_list_.empty() || !helper_->installed()) return done(Status::Ok());
  ChangeFolders(std::move(unknown), std::move(done));
}

void DiskVolumes::ChangeFolders(std::vector<helper::FolderChange> changes, Done done) {
  const auto records = std::make_shared<std::string>();
  helper_->Run(
      {"", helper::Note{folder_list_, std::move(changes)}},
      [records](const std::string& piece) { *records += piece; },
      [this, records, done = std::move(done)](const Status& status) mutable {
        ApplyFolderRecords(*records, true);
        done(status);
      });
}

void DiskVolumes::ApplyFolderRecords(const std::string& records, bool are_new) {
  for (const std::string& record : base::Split(records, '\0')) {
    const std::size_t slash = record.find('/');
    if (!record.ends_with('\n') || slash == std::string::npos) continue;
    const std::string path = record.substr(slash, record.size() - slash - 1);
    if (record.starts_with('=')) {
      if (folders_.contains(path)) folders_[path] = record.substr(1, slash - 1);
      continue;
    }
    if (are_new) sizes_->AssumeMissing(path);
    if (record.starts_with("+/")) folders_.try_emplace(path);
    if (record.starts_with("-/")) folders_.erase(path);
  }
}

template <class Method, class... Arguments>
void DiskVolumeStore::PostCall(Method method, Arguments... arguments) {
  DiskVolumes* const target = &disk_volumes();
  target->loop_->Post([target, method, ... held = std::move(arguments)]() mutable {
    (target->*method)(std::move(held)...);
  });
}

void DiskVolumeStore::ListVolumes(bool fresh_sizes, DiskVolumes::Listed done) noexcept {
  PostCall(&DiskVolumes::ListWithFolders, fresh_sizes, std::move(done));
}

void DiskVolumeStore::InspectVolume(std::string name, bool measure,
                                    DiskVolumes::Found done) noexcept {
  PostCall(&DiskVolumes::Inspect, std::move(name), measure, std::move(done));
}

void DiskVolumeStore::CreateVolume(NodeVolume volume, DiskVolumes::Done done) noexcept {
  PostCall(&DiskVolumes::CreateIfAbsent, std::move(volume), std::move(done));
}

void DiskVolumeStore::RemoveVolume(std::string name, DiskVolumes::Done done) noexcept {
  PostCall(&DiskVolumes::RemoveOrForget, std::move(name), std::move(done));
}

void DiskVolumeStore::ExportVolume(std::string name, StreamOpened opened) noexcept {
  PostCall(&DiskVolumes::Export, std::move(name), std::move(opened));
}

void DiskVolumeStore::ImportVolume(NodeVolume volume, StreamOpened opened) noexcept {
  PostCall(&DiskVolumes::Import, std::move(volume), std::move(opened));
}

void DiskVolumeStore::OpenFileOperation(FileOperation&& operation, StreamOpened opened) noexcept {
  PostCall(&DiskVolumes::Operate, std::move(operation), std::move(opened));
}

void DiskVolumeStore::ProbeFolders(const std::vector<std::string>& paths,
                                   DiskVolumes::Probed done) noexcept {
  PostCall(&DiskVolumes::Probe, paths, std::move(done));
}

}  // namespace swarm::volumes
