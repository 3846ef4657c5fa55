#include "engine_volumes.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <utility>

#include "access.h"
#include "conditions/task_notes.h"
#include "conditions/volume_notes.h"
#include "json_read.h"
#include "model/mount.h"
#include "model/paths.h"
#include "names.h"
#include "volumes/task_mounts.h"
#include "volumes/writers.h"

namespace swarm::executor_docker {
namespace {

using conditions::EngineNote;

constexpr Duration kVolumeListTimeout = std::chrono::seconds(10);
constexpr Duration kWritersTimeout = std::chrono::seconds(2);
constexpr int kMostForeignWriters = 8;
// This timeout is long, because the engine deletes a volume's files before it answers.
constexpr Duration kVolumeRemovalTimeout = std::chrono::hours(1);

void CopyTexts(const nlohmann::json& object, google::protobuf::Map<std::string, std::string>* out) {
  if (!object.is_object()) return;
  for (const auto& [key, value] : object.items()) (*out)[key] = Text(value);
}

// Returns the anonymous volume that a pointer names, or "" if the volume is no pointer.
std::string StoredIn(const nlohmann::json& described) {
  const std::string name = Text(At(At(described, "Labels"), KeyOf(EngineNote::kStoredIn)));
  return IsAnonymousVolume(name) ? name : "";
}

engine::Request CreationOfVolume(const NodeVolume& volume, const std::string& stored_in = "") {
  const std::map<std::string, std::string> options(volume.options().begin(),
                                                   volume.options().end());
  auto labels = volumes::LabelsWithSlot(volume);
  labels.erase(KeyOf(EngineNote::kStoredIn));
  if (!stored_in.empty()) labels[KeyOf(EngineNote::kStoredIn)] = stored_in;
  return engine::Request::PostJson("/volumes/create",
                                   {{"Name", volume.name()},
                                    {"Driver", volume.driver().empty() ? "local" : volume.driver()},
                                    {"DriverOpts", options},
                                    {"Labels", labels}});
}

// Returns the slot's volume that a new container of the task would have at `target`, if any.
std::optional<NodeVolume> SlotVolumeAt(const pb::Task& task, const std::string& target) {
  if (!target.starts_with('/')) return std::nullopt;
  pb::ContainerSpec spec = task.spec().container();
  volumes::AddImageVolumes({target}, &spec);
  for (const model::Mount& mount : model::MountsOf(spec)) {
    if (mount.target() == model::CleanPath(target) && mount.Is(model::Mount::Kind::kAnonymous) &&
        mount.IsPlainVolume())
      return volumes::VolumeOf(volumes::WithSlotSource(task, mount.spec()));
  }
  return std::nullopt;
}

// Returns the slot's volumes in whose place the task's container mounts anonymous volumes, by the
// names of the latter.
std::map<std::string, NodeVolume> AnonymousSlotVolumes(const pb::Task& task,
                                                       const MountedVolumes& mounted) {
  std::map<std::string, NodeVolume> out;
  for (const auto& [name, target] : mounted) {
    if (!IsAnonymousVolume(name) || !conditions::HasSlotVolumes(task)) continue;
    if (auto volume = SlotVolumeAt(task, target)) out[name] = *std::move(volume);
  }
  return out;
}

bool IsAdopted(const std::map<std::string, std::string>& pointers, const std::string& name) {
  return std::ranges::contains(std::views::values(pointers), name);
}

engine::Request ContainersWithVolume(const std::string& name) {
  return engine::Request::Get("/containers/json")
      .Query("all", "1")
      .Query("filters", engine::Filters({{"volume", {name}}}));
}

std::set<std::string> WrittenPaths(const nlohmann::json& container,
                                   const std::map<std::string, std::string>& paths_of_volumes) {
  std::set<std::string> out;
  for (const nlohmann::json& mount : At(container, "Mounts")) {
    if (At(mount, "RW") != true) continue;
    const auto volume = paths_of_volumes.find(Text(At(mount, "Name")));
    out.insert(volume != paths_of_volumes.end() ? volume->second : Text(At(mount, "Source")));
  }
  return out;
}

Status UsedByContainer(const std::string& name) {
  return {Code::kFailedPrecondition,
          "volume " + name + " is in use by a container of the node's Docker Engine; find it " +
              "there with `docker ps --all --filter volume=" + name + "`, and remove it",
          Cause::kInUse};
}

}  // namespace

bool IsAnonymousVolume(const std::string& name) {
  constexpr std::size_t kIdLength = 64;
  return name.size() == kIdLength &&
         name.find_first_not_of("0123456789abcdef") == std::string::npos;
}

std::string NameOfContainer(const nlohmann::json& container) {
  // Skip the names that come from links, such as "/web/db".
  for (const nlohmann::json& entry : At(container, "Names")) {
    if (const std::string name = Text(entry); name.rfind('/') == 0) return name.substr(1);
  }
  return Text(At(container, "Id"));
}

EngineVolumes::EngineVolumes(Runtime& runtime, std::shared_ptr<Loop> loop, task_io::Pump& pump,
                             Link& link, bool local, const std::string& state_dir)
    : DiskVolumes(runtime, std::move(loop), pump, local ? state_dir : ""),
      link_(link),
      local_(local) {}

void EngineVolumes::List(Listed done) { link_.scope().Spawn(AskList(), std::move(done)); }

void EngineVolumes::Find(const std::string& name, Found done) {
  link_.scope().Spawn(AskVolume(name), std::move(done));
}

void EngineVolumes::Create(const NodeVolume& volume, Done done) {
  link_.scope().Spawn(SendCreate(volume), std::move(done));
}

void EngineVolumes::Remove(const std::string& name, Done done) {
  link_.scope().Spawn(SendRemove(name), std::move(done));
}

void EngineVolumes::PlaceImport(const std::string& name, Function<void(Result<ImportPlace>)> done) {
  link_.scope().Spawn(AskPlace(name), std::move(done));
}

void EngineVolumes::RegisterImport(const NodeVolume& volume, Done done) {
  link_.scope().Spawn(Register(volume), std::move(done));
}

void EngineVolumes::NameWriters(const std::vector<std::string>& paths,
                                std::vector<FolderProbe> probes, Probed done) {
  if (std::ranges::count(probes, FolderProbe::FOLDER, &FolderProbe::state) == 0)
    return done(std::move(probes));
  link_.scope().Spawn(AskWriters(paths, std::move(probes)), std::move(done));
}

NodeVolume EngineVolumes::Parse(const nlohmann::json& described,
                                const nlohmann::json& stored) const {
  NodeVolume volume;
  volume.set_name(Text(At(described, "Name")));
  if (const std::string driver = Text(At(described, "Driver")); driver != "local") {
    volume.set_driver(driver);
  }
  CopyTexts(At(described, "Options"), volume.mutable_options());
  CopyTexts(At(described, "Labels"), volume.mutable_labels());
  volume.mutable_labels()->erase(KeyOf(EngineNote::kStoredIn));
  volumes::TakeSlotFromLabels(&volume);
  if (local_ && volume.driver().empty()) {
    const std::string files = Text(At(stored, "Mountpoint"));
    volume.set_path(volume.options().contains("device")
                        ? model::BoundFolder(volume.driver(), volume.options())
                        : files);
    // The engine's CreatedAt changes with each write, so use the birth time of the parent folder.
    // That folder is always local: a network share is mounted only below it.
    struct statx folder{};
    if (statx(AT_FDCWD, files.substr(0, files.rfind('/')).c_str(), AT_STATX_DONT_SYNC, STATX_BTIME,
              &folder) == 0 &&
        (folder.stx_mask & STATX_BTIME) != 0) {
      volume.mutable_created_at()->set_seconds(folder.stx_btime.tv_sec);
    }
  }
  if (ignored_options_.contains(volume.name())) {
    volume.set_warning(
        "a service mounts it with other options, which the Docker Engine ignores; "
        "give that service's volume another name");
  }
  return volume;
}

bool EngineVolumes::IsOwn(const nlohmann::json& container) const {
  return Text(At(At(container, "Labels"), std::string(kLabelNodeId).c_str())) == node_id_;
}

void EngineVolumes::NoteMounts(const std::shared_ptr<const pb::Task>& task) {
  for (const pb::Mount& mount : task->spec().container().mounts()) {
    if (IsAnonymousVolume(mount.source())) mounted_anonymous_volumes_.insert(mount.source());
  }
  if (conditions::SlotVolumesOf(*task) == conditions::SlotVolumes::kAdopt)
    holders_[task->id()] = task;
}

void EngineVolumes::NoteContainer(const std::shared_ptr<const pb::Task>& task,
                                  const MountedVolumes& mounted) {
  if (!AnonymousSlotVolumes(*task, mounted).empty()) holders_[task->id()] = task;
}

// Can be repeated, also while an earlier call is under way.
Async<Status> EngineVolumes::Adopt(Pointers* pointers) {
  const auto holders = holders_;
  engine::Request request =
      engine::Request::Get("/containers/json").Query("all", "1").Within(kVolumeListTimeout);
  const auto body = co_await AskJson(std::move(request));
  if (!body.ok()) co_return body.status();
  const auto containers = ParseContainerList(*body);
  if (!containers.ok()) co_return containers.status();
  for (const auto& [id, task] : holders) {
    const auto container = std::ranges::find(*containers, id, &ContainerRow::task_id);
    std::map<std::string, NodeVolume> wanted;
    if (container != containers->end()) wanted = AnonymousSlotVolumes(*task, container->volumes);
    if (wanted.empty()) holders_.erase(id);
    for (auto& [name, volume] : wanted) {
      if (IsAdopted(*pointers, name)) continue;
      Result<bool> points = co_await CreatePointer(volume, name);
      if (points.ok() && !*points) {
        volume = volumes::SpareVolume(volume, id);
        points = co_await CreatePointer(volume, name);
      }
      if (!points.ok())
        co_return points.status().WithContext("cannot keep volume " + volume.name());
      (*pointers)[volume.name()] = name;
    }
  }
  co_return Status::Ok();
}

Async<Status> EngineVolumes::TakeOver(pb::Task task, pb::ContainerSpec named,
                                      swarmd::v1::EngineReport::Container predecessor) {
  MountedVolumes mounted;
  for (const auto& [target, name] : predecessor.volumes()) mounted[name] = target;
  const std::map<std::string, NodeVolume> wanted = AnonymousSlotVolumes(task, mounted);
  for (const auto& [name, volume] : wanted) {
    if (!std::ranges::contains(named.mounts(), volume.name(), &pb::Mount::source)) continue;
    const Result<NodeVolume> own = co_await AskVolume(volume.name());
    if (own.ok()) continue;
    if (own.status().code() != Code::kNotFound) co_return own.status();
    if (predecessor.runs()) {
      FolderProbe::ForeignWriter writer;
      writer.set_name("container " + predecessor.name());
      writer.set_compose_project(predecessor.project());
      writer.set_confirmed(true);
      co_return Status(Code::kFailedPrecondition,
                       "waiting for the volume at " + volume.slot().target() +
                           ", which is in use by " + volumes::Describe(writer) + ": " +
                           volumes::HowToStop(writer));
    }
    // A removed service of the same name may have had the volume. Its containers must be gone
    // first, or they would write to the volume or bring their pointer back.
    const auto users = co_await AskUsers(name);
    if (!users.ok()) co_return users.status();
    if (std::ranges::any_of(*users, [](const ContainerRow& user) {
          return user.state == RunState::kRunning || !user.task_id.empty();
        })) {
      co_return Status(Code::kFailedPrecondition,
                       "waiting for volume " + name + ", which another container still has");
    }
    // That service's pointer would take the files with it when it expires.
    const Result<Pointers> pointers = co_await AskPointers();
    if (!pointers.ok()) co_return pointers.status();
    for (const auto& [pointer, stored_in] : *pointers) {
      if (stored_in != name) continue;
      engine::Request request = engine::Request::Delete("/volumes/" + engine::Escape(pointer));
      const engine::Reply removed = co_await link_.Ask(std::move(request));
      if (!removed.ok()) co_return AccessFailure(removed);
    }
    const Result<bool> points = co_await CreatePointer(volume, name);
    if (!points.ok()) co_return points.status().WithContext("cannot take over volume " + name);
  }
  co_return Status::Ok();
}

Async<Result<bool>> EngineVolumes::CreatePointer(NodeVolume volume, std::string anonymous) {
  engine::Request request = CreationOfVolume(volume, anonymous);
  const auto created = co_await AskJson(std::move(request));
  if (!created.ok()) co_return created.status();
  co_return StoredIn(*created) == anonymous;
}

Async<Result<EngineVolumes::Pointers>> EngineVolumes::AskPointers() {
  engine::Request request = engine::Request::Get("/volumes").Within(kVolumeListTimeout);
  request.query.emplace_back("filters",
                             engine::Filters({{"label", {KeyOf(EngineNote::kStoredIn)}}}));
  const auto body = co_await AskJson(std::move(request));
  if (!body.ok()) co_return body.status();
  Pointers pointers;
  for (const nlohmann::json& described : At(*body, "Volumes")) {
    if (std::string stored = StoredIn(described); !stored.empty())
      pointers[Text(At(described, "Name"))] = std::move(stored);
  }
  if (holders_.empty()) co_return pointers;
  const Status adopted = co_await Adopt(&pointers);
  if (!adopted.ok()) co_return adopted;
  co_return pointers;
}

Async<Result<std::string>> EngineVolumes::AskStoredName(std::string name) {
  if (!volumes::MayNameSlotVolume(name)) co_return name;
  const auto pointers = co_await AskPointers();
  if (!pointers.ok()) co_return pointers.status();
  co_return pointers->contains(name) ? pointers->at(name) : name;
}

Async<Status> EngineVolumes::FollowPointers(pb::ContainerSpec* spec) {
  const auto may_be_involved = [](const pb::Mount& mount) {
    return mount.type() == pb::Mount::VOLUME &&
           (volumes::MayNameSlotVolume(mount.source()) || IsAnonymousVolume(mount.source()));
  };
  if (std::ranges::none_of(spec->mounts(), may_be_involved)) co_return Status::Ok();
  const auto pointers = co_await AskPointers();
  if (!pointers.ok()) co_return pointers.status();
  for (pb::Mount& mount : *spec->mutable_mounts()) {
    if (!may_be_involved(mount)) continue;
    // The checks of owners and writers know only the pointer's name.
    if (IsAdopted(*pointers, mount.source())) {
      co_return Status(Code::kFailedPrecondition,
                       "volume " + mount.source() +
                           " has the files of another volume; mount a volume that `swarmctl volume "
                           "ls` shows");
    }
    if (const auto found = pointers->find(mount.source()); found != pointers->end())
      mount.set_source(found->second);
  }
  co_return Status::Ok();
}

Async<Result<bool>> EngineVolumes::HasAdoptedVolume(MountedVolumes mounted) {
  if (std::ranges::none_of(std::views::keys(mounted), &IsAnonymousVolume)) co_return false;
  const auto pointers = co_await AskPointers();
  if (!pointers.ok()) co_return pointers.status();
  co_return std::ranges::any_of(std::views::keys(mounted), [&pointers](const std::string& name) {
    return IsAdopted(*pointers, name);
  });
}

bool EngineVolumes::NoteIgnoredOptions(const nlohmann::json& body, const engine::Reply& reply) {
  const nlohmann::json& wanted = At(body, "DriverOpts");
  const auto kept = reply.Json();
  if (wanted.empty() || !kept.ok() || At(*kept, "Options") == wanted) return false;
  ignored_options_.insert(Text(At(body, "Name")));
  return true;
}

Async<Result<nlohmann::json>> EngineVolumes::AskJson(engine::Request request) {
  const engine::Reply reply = co_await link_.Ask(std::move(request));
  if (!reply.ok()) co_return AccessFailure(reply);
  co_return reply.Json();
}

Async<Result<std::vector<NodeVolume>>> EngineVolumes::AskList() {
  // A volume that cannot be adopted yet must not hide the others.
  if (!holders_.empty()) (void)co_await AskPointers();
  engine::Request request = engine::Request::Get("/volumes").Within(kVolumeListTimeout);
  const auto body = co_await AskJson(std::move(request));
  if (!body.ok()) co_return body.status();
  if (!std::exchange(old_imports_removed_, true)) {
    PlaceImport("", [this](const Result<ImportPlace>& place) {
      if (place.ok()) Sweep(place->parent);
    });
  }
  std::map<std::string, const nlohmann::json*> all;
  for (const nlohmann::json& described : At(*body, "Volumes"))
    all[Text(At(described, "Name"))] = &described;
  std::vector<NodeVolume> out;
  std::map<std::string, std::string> stored_names;
  for (const auto& [name, described] : all) {
    // A restarted engine lists the temporary folder of an import as a volume.
    if (name.empty() || name.starts_with('.') ||
        (IsAnonymousVolume(name) && !mounted_anonymous_volumes_.contains(name)))
      continue;
    const std::string stored_in = StoredIn(*described);
    const auto stored = all.find(stored_in.empty() ? name : stored_in);
    if (stored == all.end() || !At(*described, "ClusterVolume").is_null()) continue;
    stored_names[name] = stored->first;
    out.push_back(Parse(*described, *stored->second));
  }
  paths_.clear();
  for (const NodeVolume& volume : out) paths_[volume.name()] = volume.path();
  if (out.empty()) co_return out;
  // Mark the volumes that other containers use, because the agent knows only its own tasks.
  request = engine::Request::Get("/containers/json").Within(kVolumeListTimeout);
  const auto running = co_await AskJson(std::move(request));
  if (!running.ok()) co_return running.status();
  std::set<std::string> used;
  for (const nlohmann::json& container : *running) {
    if (IsOwn(container)) continue;
    for (const nlohmann::json& mount : At(container, "Mounts"))
      used.insert(Text(At(mount, "Name")));
  }
  for (NodeVolume& volume : out) volume.set_in_use(used.contains(stored_names[volume.name()]));
  co_return out;
}

Async<Result<NodeVolume>> EngineVolumes::AskVolume(std::string name) {
  if (!holders_.empty() && volumes::MayNameSlotVolume(name)) (void)co_await AskPointers();
  engine::Request request = engine::Request::Get("/volumes/" + engine::Escape(name));
  const auto body = co_await AskJson(std::move(request));
  if (!body.ok()) co_return body.status();
  // Podman also matches a prefix of the name.
  if (Text(At(*body, "Name")) != name) co_return NoSuchVolume(name);
  Result<nlohmann::json> stored = *body;
  if (const std::string stored_in = StoredIn(*body); !stored_in.empty()) {
    request = engine::Request::Get("/volumes/" + stored_in);
    stored = co_await AskJson(std::move(request));
  }
  if (stored.status().code() == Code::kNotFound) {
    // Somebody has removed the files. Their pointer would keep the volume from being created again.
    request = engine::Request::Delete("/volumes/" + engine::Escape(name));
    const engine::Reply removed = co_await link_.Ask(std::move(request));
    co_return removed.ok() ? NoSuchVolume(name) : AccessFailure(removed);
  }
  if (!stored.ok()) co_return stored.status();
  NodeVolume volume = Parse(*body, *stored);
  const auto users = co_await AskUsers(Text(At(*stored, "Name")));
  if (!users.ok()) co_return users.status();
  volume.set_in_use(std::ranges::count(*users, RunState::kRunning, &ContainerRow::state) > 0);
  co_return volume;
}

Async<Result<std::vector<ContainerRow>>> EngineVolumes::AskUsers(std::string name) {
  engine::Request request = ContainersWithVolume(name);
  auto body = co_await AskJson(std::move(request));
  if (!body.ok()) co_return body.status();
  for (nlohmann::json& container : *body) {
    if (container.is_object() && !IsOwn(container)) container.erase("Labels");
  }
  co_return ParseContainerList(*body);
}

// Each probe describes one folder, and lists the processes that write to it. This function corrects
// that list with the engine's containers. The list comes from the kernel, which cannot tell tasks
// from other containers, and misses a container that is about to be restarted. If the engine does
// not answer, the kernel's list is kept.
Async<std::vector<FolderProbe>> EngineVolumes::AskWriters(std::vector<std::string> paths,
                                                          std::vector<FolderProbe> probes) {
  engine::Request request = engine::Request::Get("/containers/json").Within(kWritersTimeout);
  const auto running = co_await AskJson(std::move(request));
  if (!running.ok()) co_return probes;
  for (const nlohmann::json& container : *running) {
    FolderProbe::ForeignWriter writer;
    writer.set_container_id(Text(At(container, "Id")));
    writer.set_compose_project(Text(At(At(container, "Labels"), "com.docker.compose.project")));
    writer.set_confirmed(true);
    writer.set_name("container " + NameOfContainer(container));
    const std::set<std::string> written = WrittenPaths(container, paths_);
    for (std::size_t i = 0; i < probes.size(); ++i) {
      auto& writers = *probes[i].mutable_foreign_writers();
      const auto seen = std::find_if(writers.begin(), writers.end(), [&writer](const auto& one) {
        return one.container_id() == writer.container_id();
      });
      const bool writes = seen != writers.end() ||
                          (written.contains(paths[i]) && probes[i].state() == FolderProbe::FOLDER);
      if (seen != writers.end()) writers.erase(seen);
      if (writes && !IsOwn(container) && writers.size() < kMostForeignWriters)
        *writers.Add() = writer;
    }
  }
  co_return probes;
}

// Derives the volume's path from DockerRootDir. A new volume has no Mountpoint yet, because it is
// created only after all its files are imported.
Async<Result<EngineVolumes::ImportPlace>> EngineVolumes::AskPlace(std::string name) {
  if (!local_) co_return OnAnotherMachine(name);
  engine::Request request = engine::Request::Get("/info");
  const auto info = co_await AskJson(std::move(request));
  if (!info.ok()) co_return info.status();
  const std::string root = Text(At(*info, "DockerRootDir"));
  if (!root.starts_with('/')) co_return OnAnotherMachine(name);
  const auto stored = co_await AskStoredName(name);
  if (!stored.ok()) co_return stored.status();
  ImportPlace place;
  place.parent = root + "/volumes";
  place.path = place.parent + "/" + *stored + "/_data";
  co_return place;
}

Async<Status> EngineVolumes::SendCreate(NodeVolume volume) {
  engine::Request request = CreationOfVolume(volume);
  const auto created = co_await AskJson(std::move(request));
  co_return created.status();
}

Async<Status> EngineVolumes::Register(NodeVolume volume) {
  const auto old = co_await AskVolume(volume.name());
  // The agent blocks only tasks during an import, so another container may have started meanwhile.
  if (old.ok() && old->in_use()) co_return UsedByContainer(volume.name());
  if (old.status().code() != Code::kNotFound) co_return old.status();
  co_return co_await SendCreate(std::move(volume));
}

// Removes the volume. The containers of exited tasks are removed first, because the engine refuses
// to remove a volume that a container mounts.
Async<Status> EngineVolumes::SendRemove(std::string name) {
  const auto stored = co_await AskStoredName(name);
  if (!stored.ok()) co_return stored.status();
  const auto users = co_await AskUsers(*stored);
  if (!users.ok()) co_return users.status();
  std::vector<engine::Request> requests;
  for (const ContainerRow& user : *users) {
    if (user.task_id.empty() || user.state == RunState::kRunning) co_return UsedByContainer(name);
    const Result<bool> spares = co_await HasAdoptedVolume(user.volumes);
    if (!spares.ok()) co_return spares.status();
    requests.push_back(engine::Request::Delete("/containers/" + engine::Escape(user.id))
                           .Query("v", *spares ? "0" : "1"));
  }
  requests.push_back(
      engine::Request::Delete("/volumes/" + engine::Escape(*stored)).Within(kVolumeRemovalTimeout));
  if (*stored != name)
    requests.push_back(engine::Request::Delete("/volumes/" + engine::Escape(name)));
  for (engine::Request& request : requests) {
    const engine::Reply reply = co_await link_.Ask(std::move(request));
    if (!reply.ok() && reply.failure != engine::Failure::kNotFound) co_return AccessFailure(reply);
  }
  ignored_options_.erase(name);
  co_return Status::Ok();
}

Future<Status> EngineVolumes::AwaitNotedFolders(const std::vector<volumes::BindFolder>& folders) {
  Future<Status> noted;
  NoteFolders(folders, noted.Callback());
  return noted;
}

}  // namespace swarm::executor_docker
