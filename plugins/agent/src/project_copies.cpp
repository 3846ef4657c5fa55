#include "project_copies.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <utility>

#include "images/project_copy.h"
#include "model/service.h"
#include "swarm/task.h"
#include "task_runner.h"
#include "volumes/task_mounts.h"

namespace swarm::agent {
namespace {

constexpr Duration kCopyRetryDelay = std::chrono::seconds(3);
constexpr Duration kUndoPoll = std::chrono::milliseconds(100);

// Runs swarm-volume, and returns what it prints.
Async<Result<std::string>> OutputOfOperation(volumes::VolumeStore& store,
                                             volumes::helper::Operation operation) {
  const Future<Result<std::unique_ptr<TaskStream>>> opened;
  store.OpenFileOperation({std::move(operation)}, opened.Callback());
  SWARM_CO_ASSIGN_OR_RETURN(const auto stream, co_await opened);
  for (std::string out;;) {
    const Future<Result<StreamChunk>> read;
    stream->Read(read.Callback());
    SWARM_CO_ASSIGN_OR_RETURN(const StreamChunk chunk, co_await read);
    out += chunk.data;
    if (chunk.end) co_return out;
  }
}

Future<Result<NodeVolume>> InspectedVolume(volumes::VolumeStore& store, const std::string& name) {
  Future<Result<NodeVolume>> inspected;
  store.InspectVolume(name, false, inspected.Callback());
  return inspected;
}

}  // namespace

std::shared_ptr<ProjectCopies> ProjectCopies::For(const pb::Task& task, Parts parts) {
  const model::Workload workload = model::Of(task);
  std::vector<Copy> copies;
  for (const auto& [target, image] : workload.MembersOf(option::kCopy)) {
    // `service update --mount-rm` leaves the label behind.
    const auto mount = workload.MountAt(target);
    if (!mount || !(mount->Is(model::Mount::Kind::kVolume) ||
                    (mount->Is(model::Mount::Kind::kMemory) && !mount->writable())))
      continue;
    copies.push_back({mount->spec(), image, images::LeaseOfCopy(task.id(), copies.size())});
  }
  if (copies.empty()) return nullptr;
  std::shared_ptr<ProjectCopies> out(new ProjectCopies(std::move(parts)));
  out->stack_ = workload.stack();
  out->service_ = workload.Get(option::kRunOf).value_or(workload.name());
  // A rollback raises this counter to have the same copy delivered again.
  if (const std::string* round = workload.TextOf(option::kRemounts)) out->service_ += "#" + *round;
  out->task_id_ = task.id();
  out->is_job_ = workload.IsJob();
  out->is_one_off_ = workload.IsOneOff();
  out->copies_ = std::move(copies);
  return out;
}

void ProjectCopies::OnBegin(TaskRunner& task) {
  has_started_ = task.status().state() == pb::RUNNING;
  has_ended_ = IsTerminal(task.status().state());
}

void ProjectCopies::SetState(const std::string& /*task_id*/, pb::TaskState state) {
  has_ended_ = IsTerminal(state);
}

Status ProjectCopies::Check(const std::string& /*task_id*/, bool starts) {
  const auto is_volume = [](const Copy& copy) { return copy.mount.type() != pb::Mount::TMPFS; };
  const Occasion occasion =
      starts && std::ranges::any_of(copies_, is_volume) ? Occasion::kStart : Occasion::kPrepare;
  has_started_ = has_started_ || starts;
  if (begun_ == occasion) return status_;
  // The preparation's coroutine may be on the stack, so it goes on with the start itself.
  begun_ = occasion;
  status_ = {Code::kUnavailable, ""};
  if (!work_.busy()) work_.Run(ProvideAll(), [](const Status&) {});
  return status_;
}

void ProjectCopies::SetStopping(const std::string& /*task_id*/, pb::TaskState /*desired*/) {
  work_.Cancel();
}

Async<Status> ProjectCopies::ProvideAll() {
  for (std::optional<Occasion> done; done != begun_;) {
    done = begun_;
    (void)co_await ProvideFor(done.value_or(Occasion::kPrepare));
  }
  co_return Status::Ok();
}

Async<Status> ProjectCopies::ProvideFor(Occasion occasion) {
  // Check is on the stack, and `resume` would call it again.
  (void)co_await Pause(parts_.scope, Duration::zero());
  while (occasion == Occasion::kStart &&
         std::ranges::any_of(parts_.all(), &ProjectCopies::is_undoing_))
    (void)co_await Pause(parts_.scope, kUndoPoll);
  const auto before = sources_;
  for (const Copy& copy : copies_) {
    const std::string target = model::CleanPath(copy.mount.target());
    Result<std::string> source = co_await Provide(copy, occasion);
    while (!source.ok()) {
      status_ = source.status().WithContext("waiting for the project's files at " + target);
      parts_.resume(false);
      (void)co_await Pause(parts_.scope, kCopyRetryDelay);
      source = co_await Provide(copy, occasion);
    }
    if (!source->empty()) sources_[target] = *source;
  }
  status_ = Status::Ok();
  parts_.resume(sources_ != before);
  co_return Status::Ok();
}

Async<Result<std::string>> ProjectCopies::Provide(const Copy& copy, Occasion occasion) {
  if (parts_.images == nullptr)
    co_return Status(Code::kUnimplemented, "this node needs root and the plugin images");
  const Future<Result<images::UnpackedImage>> acquired;
  const auto call = parts_.images->Acquire(
      {copy.lease, copy.image, ""}, [](const std::string&) {}, acquired.Callback());
  Result<images::UnpackedImage> image = co_await acquired;
  if (!image.ok())
    co_return image.status().WithContext("if the cluster has lost them, deploy the project again");
  // Whoever may list services knows the digest. Only administrators run services without a stack.
  const std::string& owner = image->config.labels[images::kCopyStackLabel];
  if (image->layers.empty() || owner.empty() || (owner != stack_ && !stack_.empty()))
    co_return Status(Code::kPermissionDenied, copy.image + " has no files of this stack");
  // A deployer can load any image, and a link would lead the mount to the node's own files.
  std::string files = image->layers.front() + "/" + images::kCopyRoot;
  std::error_code error;
  const auto type = std::filesystem::symlink_status(files, error).type();
  if (type != std::filesystem::file_type::directory && type != std::filesystem::file_type::regular)
    co_return Status(Code::kInvalidArgument, copy.image + " has no files to mount");
  if (copy.mount.type() == pb::Mount::TMPFS) co_return files;
  co_return co_await Deliver(copy, std::move(files), occasion);
}

Async<Result<std::string>> ProjectCopies::Deliver(const Copy& copy, std::string files,
                                                  Occasion occasion) {
  const std::string& name = copy.mount.source();
  volumes::VolumeStore* store = nullptr;
  Result<NodeVolume> volume = Status(Code::kNotFound, "");
  for (const NamedStore& one : parts_.stores) {
    if (volume.status().code() != Code::kNotFound) break;
    store = one.store;
    volume = co_await InspectedVolume(*store, name);
  }
  if (volume.status().code() == Code::kNotFound) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto own, StoreForNewVolume(parts_.stores, parts_.executor));
    store = parts_.stores[own].store;
    const Future<Status> created;
    store->CreateVolume(volumes::VolumeOf(copy.mount), created.Callback());
    // Another task may be creating it too.
    if (const Status made = co_await created; made.code() != Code::kAlreadyExists)
      SWARM_CO_RETURN_IF_ERROR(made);
    volume = co_await InspectedVolume(*store, name);
  }
  if (!volume.ok()) co_return volume.status();
  if (volume->path().empty() || !volume->options().empty())
    co_return Status(Code::kFailedPrecondition, "volume " + name + " is not on this node's disk");
  volumes::helper::Deliver delivery{.folder = volume->path(),
                                    .source = std::move(files),
                                    .copy = occasion == Occasion::kPrepare ? "" : copy.image,
                                    .service = occasion == Occasion::kUndo ? "" : service_,
                                    .subpath = copy.mount.volume_options().subpath(),
                                    .link = copy.lease};
  co_return co_await OutputOfOperation(*store, std::move(delivery));
}

std::optional<ProjectCopies::Copy> ProjectCopies::CopyOfOthers(const Copy& own) const {
  std::optional<Copy> out;
  for (const ProjectCopies* other : parts_.all()) {
    if (other == this || !other->has_started_ || other->has_ended_) continue;
    for (const Copy& copy : other->copies_) {
      if (copy.mount.source() != own.mount.source()) continue;
      if (copy.image == own.image || (out && out->image != copy.image)) return std::nullopt;
      out = copy;
    }
  }
  return out;
}

Async<Status> ProjectCopies::AfterExit(TaskRunner& task) {
  const pb::TaskState state = task.status().state();
  // No release has the files of a one-off job, so the other tasks always get their own back.
  const bool stays = !is_one_off_ && (is_job_ ? state == pb::COMPLETE : state != pb::FAILED);
  if (!has_started_ || stays) co_return {};
  Status status;
  is_undoing_ = true;
  for (const Copy& own : copies_) {
    if (own.mount.type() == pb::Mount::TMPFS) continue;
    std::optional<Copy> theirs = CopyOfOthers(own);
    if (!theirs) continue;
    theirs->lease = images::LeaseOfCopy(task_id_, copies_.size());
    const Result<std::string> undone = co_await Provide(*theirs, Occasion::kUndo);
    if (!undone.ok()) status = undone.status().WithContext("restoring " + own.mount.source());
    (void)co_await Release(*theirs);
  }
  is_undoing_ = false;
  co_return status;
}

Async<Status> ProjectCopies::Release(const Copy& copy) {
  if (parts_.images != nullptr) parts_.images->Release(copy.lease);
  if (copy.mount.volume_options().subpath().empty()) co_return {};
  for (const NamedStore& one : parts_.stores) {
    volumes::helper::Unlink unlink{copy.lease};
    (void)co_await OutputOfOperation(*one.store, std::move(unlink));
  }
  co_return {};
}

Async<Status> ProjectCopies::BeforeRemoval(TaskRunner& /*task*/) {
  work_.Cancel();
  for (const Copy& copy : copies_) (void)co_await Release(copy);
  co_return Status::Ok();
}

void ProjectCopies::Apply(pb::Task* task) const {
  for (pb::Mount& mount : *task->mutable_spec()->mutable_container()->mutable_mounts()) {
    const auto source = sources_.find(model::CleanPath(mount.target()));
    if (source == sources_.end()) continue;
    // A spec may have a second mount at the target, which must not make the image writable.
    const auto is_tmpfs_here = [&](const Copy& copy) {
      return copy.mount.type() == pb::Mount::TMPFS &&
             model::CleanPath(copy.mount.target()) == source->first;
    };
    pb::Mount bind;
    bind.set_source(source->second);
    bind.set_target(mount.target());
    bind.set_readonly(mount.readonly() || std::ranges::any_of(copies_, is_tmpfs_here));
    mount = std::move(bind);
  }
}

}  // namespace swarm::agent
