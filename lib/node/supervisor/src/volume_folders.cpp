#include "supervisor/volume_folders.h"

#include <fcntl.h>
#include <google/protobuf/util/message_differencer.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "base/encoding.h"
#include "base/strings.h"
#include "model/mount.h"
#include "supervisor/system.h"
#include "swarm/times.h"
#include "volumes/image_files.h"
#include "volumes/task_mounts.h"
#include "volumes/temporary_folder.h"

namespace swarm::supervisor {
namespace {

// Returns the options that say where the files are stored.
std::string DeviceOf(const NodeVolume& volume) {
  std::map<std::string, std::string> options(volume.options().begin(), volume.options().end());
  std::string out = options["type"] + " " + options["device"];
  for (const std::string& flag : base::Split(options["o"], ',')) {
    if (flag.starts_with("addr=")) out += flag;
  }
  return out;
}

std::string AbsolutePath(const std::string& path) {
  std::error_code error;
  const std::string whole = std::filesystem::absolute(path, error);
  return error ? path : whole;
}

// Neither function follows a link.
bool IsTaken(const std::string& path) {
  struct stat info{};
  return lstat(path.c_str(), &info) == 0;
}

bool IsRealFolder(const std::string& path) {
  struct stat info{};
  return lstat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode);
}

}  // namespace

VolumeFolders::VolumeFolders(Runtime& runtime, std::shared_ptr<Loop> loop, task_io::Pump& pump,
                             const NodeRules& rules)
    : DiskVolumes(runtime, std::move(loop), pump, rules.state_dir),
      runtime_(runtime),
      rules_(rules),
      parent_(AbsolutePath(rules.state_dir + "/volumes")),
      records_(rules.state_dir + "/volume-records"),
      adopted_(AbsolutePath(rules.state_dir + "/adopted-volumes")) {}

void VolumeFolders::CleanUp() {
  const auto names = runtime_.files().List(parent_);
  const auto temporary = [](const std::string& name) {
    return name.starts_with(volumes::kTemporaryPrefix);
  };
  if (names.ok() && std::ranges::any_of(*names, temporary)) Sweep(parent_);
}

Result<NodeVolume> VolumeFolders::ReadRecord(const std::string& name) {
  if (!volumes::CheckVolumeName(name).ok()) return NoSuchVolume(name);
  // The operator may have made the folder a link or a mount point. These flags avoid contacting a
  // file server.
  struct statx info{};
  if (statx(AT_FDCWD, PathOf(name).c_str(),
            AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC, STATX_BTIME, &info) != 0) {
    if (errno == ENOENT) return NoSuchVolume(name);
    return Status(Code::kUnknown, WithErrno("cannot read " + PathOf(name)));
  }
  if (const auto cached = cache_.find(name); cached != cache_.end()) return cached->second;
  const auto bytes = ReadFile(runtime_.files(), RecordPathOf(name));
  if (!bytes.ok() && runtime_.files().Exists(RecordPathOf(name))) return bytes.status();
  NodeVolume record;
  if (!bytes.ok() || !record.ParseFromString(*bytes)) {
    record.Clear();
    if (bytes.ok())
      record.set_warning("its options and labels are lost: " + RecordPathOf(name) + " was damaged");
    if ((info.stx_mask & STATX_BTIME) != 0) {
      record.mutable_created_at()->set_seconds(info.stx_btime.tv_sec);
    }
  }
  record.set_name(name);
  return cache_[name] = record;
}

Status VolumeFolders::WriteRecord(const NodeVolume& record) {
  FileSystem& files = runtime_.files();
  SWARM_RETURN_IF_ERROR(files.CreateDirectory(records_, 0700));
  SWARM_RETURN_IF_ERROR(
      WriteFileAtomically(files, RecordPathOf(record.name()), record.SerializeAsString(), 0600));
  cache_[record.name()] = record;
  return Status::Ok();
}

Status VolumeFolders::WriteFirstRecord(const NodeVolume& volume) {
  NodeVolume record;
  record.set_name(volume.name());
  if (volume.kind() == NodeVolume::SLOT) {
    record.set_kind(NodeVolume::SLOT);
    *record.mutable_slot() = volume.slot();
  }
  *record.mutable_options() = volume.options();
  *record.mutable_labels() = volume.labels();
  SetTimestamp(runtime_.clock().Now(), record.mutable_created_at());
  return WriteRecord(record);
}

NodeVolume VolumeFolders::Describe(NodeVolume record) const {
  std::error_code error;
  // Drop the options if the folder has files. Mounting over it would hide files that a service has
  // written without options.
  if (!record.options().empty() && !std::filesystem::is_empty(PathOf(record.name()), error)) {
    record.clear_options();
    if (mounted_with_options_.contains(record.name())) {
      record.set_shadowed(true);
      record.set_warning(volumes::kShadowedWarning);
    }
  }
  record.set_path(record.options().empty() ? PathOf(record.name())
                                           : model::BoundFolder(record.driver(), record.options()));
  return record;
}

// Writes the volume's record before its folder, so that the volume never exists without its
// options.
Status VolumeFolders::CreateFolder(const NodeVolume& volume) {
  SWARM_RETURN_IF_ERROR(WriteFirstRecord(volume));
  SWARM_RETURN_IF_ERROR(runtime_.files().CreateDirectory(PathOf(volume.name()), 0755));
  if (volume.kind() == NodeVolume::SLOT && rules_.containers) {
    SWARM_RETURN_IF_ERROR(WriteFileAtomically(
        runtime_.files(), PathOf("." + volume.name() + volumes::kImageFilesEnding), "", 0600));
  }
  return runtime_.files().SyncDirectory(parent_);
}

Status VolumeFolders::Mount(const NodeVolume& wanted, Plan* plan) {
  SWARM_RETURN_IF_ERROR(FinishAdoptionOf(wanted.name()));
  Adopt(wanted);
  auto record = ReadRecord(wanted.name());
  if (record.status().code() == Code::kNotFound) return CreateFolder(wanted);
  if (!record.ok()) return record.status();
  const NodeVolume volume = Describe(*record);
  if (!volume.warning().empty()) {
    plan->notes.push_back("volume " + volume.name() + ": " + volume.warning());
  }
  const std::string source = rules_.state_dir + "/volumes/" + volume.name();
  for (PlanMount& mount : plan->mounts) {
    if (mount.kind == PlanMount::Kind::kVolume && mount.source == source && mount.device.empty()) {
      SWARM_RETURN_IF_ERROR(SetUpVolumeDriver(volume, &mount));
    }
  }
  return Status::Ok();
}

void VolumeFolders::Adopt(const NodeVolume& mounted) {
  if (!mounted.options().empty()) mounted_with_options_.insert(mounted.name());
  const auto before = ReadRecord(mounted.name());
  if (!before.ok()) return;
  NodeVolume record = *before;
  if (record.labels().empty()) *record.mutable_labels() = mounted.labels();
  if (record.options().empty()) *record.mutable_options() = mounted.options();
  if (!mounted.options().empty() && DeviceOf(mounted) != DeviceOf(record)) {
    record.set_warning(
        "it was also mounted with another device, but a mount without options gets the first; give "
        "each device a volume name of its own");
  } else if (!mounted.options().empty() && !model::HasMountFlag(mounted.options(), "ro")) {
    // Update the options, because a password in them may have changed.
    *record.mutable_options() = mounted.options();
  }
  // A full disk must not stop the task. The next task retries the write.
  if (!google::protobuf::util::MessageDifferencer::Equals(record, *before))
    (void)WriteRecord(record);
}

Status VolumeFolders::AdoptAnonymousVolumes(const pb::Task& task,
                                            const std::vector<pb::Mount>& mounts) {
  const std::string parent = rules_.state_dir + "/tasks/" + task.id() + "/volumes/";
  const auto names = runtime_.files().List(parent);
  if (!names.ok()) return names.status().code() == Code::kNotFound ? Status::Ok() : names.status();
  // Include the mounts without a folder, because a crash may have interrupted their move.
  std::size_t count = mounts.size();
  for (const std::string& name : *names) {
    std::size_t number = 0;
    if (std::from_chars(name.data(), name.data() + name.size(), number).ec == std::errc())
      count = std::max(count, number + 1);
  }
  for (std::size_t number = 0; number < count; ++number) {
    const std::string name = std::to_string(number);
    // The target of an image's VOLUME is unknown if the image is gone. Keep its files anyway.
    const bool known = number < mounts.size();
    pb::Mount mount = known ? mounts[number] : pb::Mount();
    if (!known) {
      mount.set_type(pb::Mount::VOLUME);
      mount.set_target("/volume-" + name);
    }
    if (!mount.source().empty() || !model::Mount(mount).IsPlainVolume()) continue;
    const NodeVolume volume = volumes::VolumeOf(volumes::WithSlotSource(task, mount));
    adoptions_.push_back(
        {task.id(), parent + name, known ? volume : volumes::SpareVolume(volume, task.id())});
  }
  return FinishAdoptions(task.id());
}

Status VolumeFolders::FinishAdoptions(const std::string& task_id) {
  Status failure;
  std::erase_if(adoptions_, [&](const Adoption& adoption) {
    if (adoption.task_id != task_id) return false;
    const Status moved = MoveIn(adoption);
    if (!moved.ok()) failure = moved.WithContext("cannot keep volume " + adoption.volume.name());
    return moved.ok();
  });
  return failure;
}

Status VolumeFolders::FinishAdoptionOf(const std::string& name) {
  const auto found =
      std::ranges::find(adoptions_, name, [](const Adoption& one) { return one.volume.name(); });
  return found == adoptions_.end() ? Status::Ok() : FinishAdoptions(std::string(found->task_id));
}

// A rename does not disturb the running task, because its mount refers to the folder's inode. After
// a crash at any step, another call completes the move.
Status VolumeFolders::MoveIn(const Adoption& adoption) {
  FileSystem& files = runtime_.files();
  const auto& [task_id, folder, wanted] = adoption;
  const NodeVolume volume =
      IsTaken(PathOf(wanted.name())) ? volumes::SpareVolume(wanted, task_id) : wanted;
  const std::string path = PathOf(volume.name());
  const std::string elsewhere = AdoptedPathOf(volume.name());
  SWARM_RETURN_IF_ERROR(files.CreateDirectory(parent_, 0700));
  if (IsRealFolder(folder)) {
    SWARM_RETURN_IF_ERROR(WriteFirstRecord(volume));
    if (std::rename(folder.c_str(), path.c_str()) != 0) {
      if (errno != EXDEV) return {Code::kUnknown, WithErrno("cannot move " + folder)};
      SWARM_RETURN_IF_ERROR(files.CreateDirectory(adopted_, 0700));
      SWARM_RETURN_IF_ERROR(files.Rename(folder, elsewhere));
      SWARM_RETURN_IF_ERROR(files.SyncDirectory(adopted_));
    }
    // A start that is under way, or the program of an external executor, may still use the path.
    std::error_code ignored;
    std::filesystem::create_symlink(path, folder, ignored);
  }
  if (IsRealFolder(elsewhere) && !IsTaken(path) && symlink(elsewhere.c_str(), path.c_str()) != 0)
    return {Code::kUnknown, WithErrno("cannot create the link " + path)};
  return files.SyncDirectory(parent_);
}

void VolumeFolders::List(Listed done) {
  const auto names = runtime_.files().List(parent_);
  if (!names.ok() && names.status().code() != Code::kNotFound) return done(names.status());
  std::vector<NodeVolume> out;
  for (const std::string& name : names.ok() ? *names : std::vector<std::string>()) {
    const auto cached = cache_.find(name);
    auto record = cached != cache_.end() ? Result<NodeVolume>(cached->second) : ReadRecord(name);
    if (record.status().code() == Code::kNotFound) continue;
    if (!record.ok()) return done(record.status());
    out.push_back(Describe(*std::move(record)));
  }
  done(std::move(out));
}

void VolumeFolders::Find(const std::string& name, Found done) {
  const auto record = ReadRecord(name);
  if (!record.ok()) return done(record.status());
  done(Describe(*record));
}

void VolumeFolders::Create(const NodeVolume& volume, Done done) {
  PlanMount unused;
  const Status usable = rules_.containers || volume.options().empty()
                            ? SetUpVolumeDriver(volume, &unused)
                            : Unsupported("volumes with driver options");
  if (usable.ok()) return done(CreateFolder(volume));
  done({Code::kInvalidArgument, std::string("the executor ") +
                                    (rules_.containers ? "oci" : "process") + " does not support " +
                                    usable.message()});
}

// Removes the marker of an unfinished copy of an image's files into the volume. While the marker
// exists, swarm-container repeats that copy, and overwrites the volume's files.
Status VolumeFolders::RemoveFillMarker(const std::string& name) {
  const std::string marker = PathOf("." + name + ".incomplete");
  return runtime_.files().Exists(marker) ? runtime_.files().Remove(marker) : Status::Ok();
}

Status VolumeFolders::RemoveFolder(const std::string& name) {
  FileSystem& files = runtime_.files();
  const std::string aside =
      std::string(volumes::kTemporaryPrefix) + base::FormatHex(runtime_.NewRandom()->Next());
  SWARM_RETURN_IF_ERROR(files.Rename(PathOf(name), PathOf(aside)));
  SWARM_RETURN_IF_ERROR(files.SyncDirectory(parent_));
  Sweep(parent_);
  cache_.erase(name);
  (void)files.RemoveAll(AdoptedPathOf(name));
  (void)files.Remove(RecordPathOf(name));
  for (const char* ending : {".lock", ".holders", ".users", volumes::kImageFilesEnding})
    (void)files.Remove(PathOf("." + name + ending));
  return RemoveFillMarker(name);
}

void VolumeFolders::Remove(const std::string& name, Done done) { done(RemoveFolder(name)); }

void VolumeFolders::PlaceImport(const std::string& name, Function<void(Result<ImportPlace>)> done) {
  done(ImportPlace{parent_, PathOf(name)});
}

void VolumeFolders::RegisterImport(const NodeVolume& volume, Done done) {
  const auto old = ReadRecord(volume.name());
  // Write the record even for an existing volume. If it has no record file yet, its creation time
  // comes from its folder, which the import is about to replace.
  const Status written = old.ok() ? WriteRecord(*old) : WriteFirstRecord(volume);
  done(written.ok() ? RemoveFillMarker(volume.name()) : written);
}

}  // namespace swarm::supervisor
