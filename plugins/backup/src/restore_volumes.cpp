#include "restore_volumes.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "base/shell_word.h"
#include "base/strings.h"
#include "kit/text.h"
#include "model/service.h"
#include "slot_volumes.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "volumes/stored_copies.h"
#include "volumes/task_mounts.h"
#include "volumes/writers.h"

namespace swarm::backup {
namespace {

// Returns the requested path relative to the volume. For a folder, the request may give the
// absolute path.
Result<std::string> PartOf(const api::BackupRequest& request, const Restoration& chosen) {
  std::string path = request.part();
  const std::string& folder = chosen.backup.name();
  if (folder.starts_with('/') && path.starts_with(folder + "/")) path.erase(0, folder.size());
  std::vector<std::string> names = base::SplitNonEmpty(path, "/");
  std::erase(names, ".");
  if (std::ranges::count(names, "..") > 0 || path.contains('\0'))
    return Status(Code::kInvalidArgument, "--path must be a path within the volume, without ..");
  return base::Join(names, "/");
}

// Returns a text such as "photos/1.jpg of volume shop_data as it was at 2031-05-17 08:30 UTC".
std::string DescribeRestored(const Backup& backup, const std::string& name,
                             const std::string& part) {
  return (part.empty() ? "" : kit::PrintableLine(part, 200) + " of ") +
         volumes::DescribeData(name) + (name == backup.name() ? " as it" : " as " + backup.name()) +
         " was at " + kit::DateText(InstantOf(backup));
}

// Returns whether a volume of this name exists. A failed restore briefly leaves a record without a
// volume, which does not count.
bool Exists(const Reader& store, const std::string& name) {
  return std::ranges::any_of(volumes::StoredCopies(store, name), [](const api::LocalVolume& copy) {
    return copy.state() != api::LocalVolume::SET_ASIDE || copy.volume().has_created_at();
  });
}

// Returns whether `part` is a SQLite database in WAL mode, whose last changes are in another file.
bool HasWriteAheadLog(const Repository& repository, const Backup& backup, const std::string& part) {
  // See https://www.sqlite.org/fileformat.html#the_database_header.
  constexpr std::string_view kMagic("SQLite format 3\0", 16);
  constexpr std::size_t kWriteVersionAt = 18;
  std::string start;
  const Sink read_start = [&start](std::string_view data) {
    start += data;
    return start.size() > kWriteVersionAt ? Status(Code::kCancelled, "the header is read")
                                          : Status();
  };
  // Ignore a read error here. The caller reads the same file, and reports any real error.
  if (!part.empty())
    (void)repository.Read(backup, read_start, {.path = part, .unwraps_file = true});
  return start.size() > kWriteVersionAt && start.starts_with(kMagic) && start[kWriteVersionAt] == 2;
}

std::string WriteAheadLogText(const std::string& part) {
  const std::string path = kit::PrintableLine(part, 200);
  return path + " is a SQLite database whose last changes may be in " + path +
         "-wal\nhint: give --path the database's folder, or leave out --path";
}

// Fails if the volume was deleted and had driver options, which its backup does not record.
Status CheckNeedsNoOptions(const Reader& store, const Restoration& one) {
  const std::string& name = one.target.volume().name();
  if (!one.backup.of_machine() || one.backup.name() != name || name.starts_with('/') ||
      Exists(store, name))
    return Status::Ok();
  return {Code::kFailedPrecondition,
          "volume " + name +
              " no longer exists, and had driver options, so its services would not see the "
              "restored files\nhint: deploy its stack, and then run `swarmctl backup restore " +
              base::ShellWord(name) + " --id " + one.backup.id() +
              "`. Add --as NAME to restore into a plain volume instead"};
}

// Fails if the target contains the backup repository, which the restore would replace by an older
// version. The folder of a lost worker counts too, because it may be restored on a manager.
Status CheckSparesRepository(const Reader& store, const api::LocalVolume& target) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(store));
  if (!ContainsRepository(target.volume(), settings) ||
      (IsReady(store, target.node_id()) &&
       store.Get<pb::Node>(target.node_id())->role() != pb::MANAGER))
    return Status::Ok();
  return {Code::kFailedPrecondition,
          volumes::DescribeData(target.volume().name()) +
              " contains the backup repository, so a restore would remove the later backups\nhint: "
              "`swarmctl backup export " +
              base::ShellWord(target.volume().name()) + " FILE` exports its files"};
}

// Removes the volumes that cannot be restored, with a warning. Fails if no volume would be left.
Status LeaveOutUnrestorable(Job& job, std::vector<Restoration>* chosen) {
  std::vector<Status> refusals;
  std::erase_if(*chosen, [&](const Restoration& one) {
    Status status = CheckNeedsNoOptions(*job.Read(), one);
    if (status.ok()) status = CheckSparesRepository(*job.Read(), one.target);
    if (!status.ok()) refusals.push_back(status);
    return !status.ok();
  });
  if (chosen->empty()) return CombineFailures(refusals);
  for (const Status& refusal : refusals) job.Warn("not restored: " + refusal.message());
  return Status::Ok();
}

Status RestoreTogether(Job& job, const Repository& repository, const std::vector<Restoration>& all,
                       const std::string& part) {
  const Status status = RestoreVolumes(job, repository, all, true, part);
  for (const auto& [backup, target] : all) {
    const std::string& name = target.volume().name();
    Item item;
    item.copy = target;
    item.only_copy = volumes::StoredCopies(*job.Read(), name).size() <= 1;
    if (status.ok())
      job.Report("Restored " + DescribeRestored(backup, name, part),
                 part.empty() ? &backup : nullptr);
    if (status.ok() ? StatusOf(*job.Read(), name, target.node_id()).restored().has_failed_at()
                    : job.has_lost_client() && job.CheckMayContinue().ok()) {
      SWARM_RETURN_IF_ERROR(job.Record({item}, &api::BackupStatus::mutable_restored,
                                       status.ok() ? Result<WallTime>(job.Now()) : status));
    }
    if (status.ok() && part.empty() && backup.file_bytes() > 0 &&
        StatusOf(*job.Read(), name, target.node_id()).has_last_full()) {
      SWARM_RETURN_IF_ERROR(
          job.ChangeStatus(item, [](api::BackupStatus& now) { now.clear_last_full(); }));
    }
  }
  return status;
}

}  // namespace

Status RestoreVolumes(Job& job, const Repository& repository, const std::vector<Restoration>& all,
                      bool as_caller, const std::string& part, std::vector<std::string>* warnings) {
  api::ImportLocalVolumeRequest first;
  if (!part.empty() && Exists(*job.Read(), all.front().target.volume().name()))
    first.set_part(part);
  for (const Restoration& one : all) {
    SWARM_RETURN_IF_ERROR(CheckHasFiles(one));
    SWARM_RETURN_IF_ERROR(CheckSparesRepository(*job.Read(), one.target));
    api::LocalVolume& target = *first.add_restored();
    target.mutable_volume()->set_name(one.target.volume().name());
    if (part.empty())
      target.mutable_volume()->mutable_size()->set_disk_bytes(one.backup.disk_bytes());
    target.set_node_id(one.target.node_id());
    target.set_hostname(one.target.hostname());
    target.set_stack(one.target.stack());
  }
  const auto channel =
      as_caller ? access::ChannelAs(job.shared().own, job.caller()) : job.shared().own;
  const auto stream =
      job.OpenStream(api::LocalVolumes::kRestoreLocalVolumes, std::move(first), channel.get());
  SWARM_RETURN_IF_ERROR(job.Next<api::VolumeTransfer>(*stream).status());
  const Sink send = [&](std::string_view data) {
    api::ImportLocalVolumeRequest piece;
    piece.set_data(std::string(data));
    piece.set_end_of_input(data.empty());
    job.Advance(data.size());
    return job.Send(*stream, Payload::Of(std::move(piece)));
  };
  for (const Restoration& one : all) {
    job.Begin("reading the backup of " + one.backup.name(),
              part.empty() ? one.backup.file_bytes() : 0, &one.backup.stack());
    SWARM_RETURN_IF_ERROR(repository.Read(one.backup, send, {.path = part}));
    SWARM_RETURN_IF_ERROR(send({}));
  }
  for (;;) {
    SWARM_ASSIGN_OR_RETURN(const auto response, job.Next<api::VolumeTransfer>(*stream));
    if (!response) return Status::Ok();
    if (response->step() == api::VolumeTransfer::STOPPING) job.Begin("stopping the tasks");
    if (response->warning().empty()) continue;
    job.Warn(response->warning());
    if (warnings != nullptr) warnings->push_back(response->warning());
  }
}

Status RestoreAndReport(Job& job, const Repository& repository, std::vector<Restoration> all,
                        const std::string& part) {
  // A folder's backup includes its subfolders. Subfolders with a newer backup are restored
  // afterwards.
  while (!all.empty()) {
    std::vector<Restoration> outermost;
    std::vector<Restoration> later;
    for (const Restoration& one : all) {
      const auto contains = [&one](const Restoration& other) {
        return other.target.node_id() == one.target.node_id() &&
               one.target.volume().name().starts_with(other.target.volume().name() + "/");
      };
      const auto replaces = [&](const Restoration& other) {
        return contains(other) && other.backup.instant_ms() >= one.backup.instant_ms();
      };
      if (std::ranges::none_of(all, replaces))
        (std::ranges::any_of(all, contains) ? later : outermost).push_back(one);
    }
    SWARM_RETURN_IF_ERROR(RestoreTogether(job, repository, outermost, part));
    all = std::move(later);
  }
  return Status::Ok();
}

std::vector<std::string> MigrationWarnings(const Reader& store,
                                           const std::vector<Restoration>& all) {
  std::vector<std::string> warnings;
  const auto services = store.Find<pb::Service>(By::All()).value();
  for (const ServicePtr& service : services) {
    if (!model::Of(*service).RunsOnce() || model::StackOf(*service).empty()) continue;
    const auto undone = std::ranges::find_if(all, [&service](const Restoration& one) {
      return one.target.stack() == model::StackOf(*service) &&
             ToWallTime(service->job_status().last_execution()) > InstantOf(one.backup);
    });
    if (undone == all.end()) continue;
    const std::string& name = service->spec().annotations().name();
    warnings.push_back(absl::StrCat(
        "the migration ", name, " ran after the backup of ", undone->backup.name(),
        " was made; if the running release needs its changes to the restored data, run `swarmctl "
        "service restart ",
        name, " --wait`"));
  }
  return warnings;
}

Status ListBackups(Job& job, const api::ListBackupsRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(History all, VisibleBackups(job, job.Open(settings)));
  const auto copies = volumes::StoredCopies(*job.Read(), request.name());
  for (Backup& backup : all) {
    const auto is_history = [&](const api::LocalVolume& copy) {
      return job.caller().Sees(copy.stack()) && IsOfOrigin(backup, copy);
    };
    if (!request.name().empty() && !HasDataOf(backup, request.name()) &&
        std::ranges::none_of(copies, is_history))
      continue;
    api::BackupProgress message;
    *message.mutable_backup() = std::move(backup);
    SWARM_RETURN_IF_ERROR(job.SendToClient(std::move(message)));
  }
  return Status::Ok();
}

Status RestoreFromBackup(Job& job, const api::BackupRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  const std::string& new_name = request.new_name();
  SWARM_ASSIGN_OR_RETURN(auto chosen, ChooseBackups(job, settings, request, !new_name.empty()));
  SWARM_ASSIGN_OR_RETURN(const std::string part, PartOf(request, chosen.front()));
  api::LocalVolume& target = chosen.front().target;
  if (!new_name.empty()) {
    SWARM_RETURN_IF_ERROR(volumes::CheckVolumeName(new_name));
    if (Exists(*job.Read(), new_name)) {
      return {Code::kAlreadyExists,
              "volume " + new_name + " exists already\nhint: give --as a new name"};
    }
    target.clear_volume();
    target.mutable_volume()->set_name(new_name);
    if (job.is_admin() && !new_name.starts_with(target.stack() + "_")) target.clear_stack();
  } else if (!part.empty() && !Exists(*job.Read(), target.volume().name())) {
    return {Code::kFailedPrecondition,
            volumes::DescribeData(target.volume().name()) +
                " no longer exists\nhint: leave out --path, or make a new volume with --as"};
  }
  SWARM_RETURN_IF_ERROR(LeaveOutUnrestorable(job, &chosen));
  if (HasWriteAheadLog(job.Open(settings), chosen.front().backup, part))
    return {Code::kFailedPrecondition, WriteAheadLogText(part)};
  job.OutliveClient();
  SWARM_RETURN_IF_ERROR(RestoreAndReport(job, job.Open(settings), chosen, part));
  if (!new_name.empty() || !part.empty()) return Status::Ok();
  const ViewPtr view = job.Read();
  for (const Restoration& one : chosen) {
    if (IsOfRemovedSlot(*view, one.target)) job.Warn(SuccessorWarning(*view, one.target, ""));
  }
  for (const std::string& warning : MigrationWarnings(*view, chosen)) job.Warn(warning);
  return Status::Ok();
}

Status ExportBackup(Job& job, const api::BackupRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(const auto chosen, ChooseBackups(job, settings, request, true));
  SWARM_ASSIGN_OR_RETURN(const std::string part, PartOf(request, chosen.front()));
  const Backup& backup = chosen.front().backup;
  if (HasWriteAheadLog(job.Open(settings), backup, part)) job.Warn(WriteAheadLogText(part));
  job.Begin("reading the backup of " + backup.name(), part.empty() ? backup.file_bytes() : 0);
  const Sink send = [&job](std::string_view data) {
    api::BackupProgress message;
    message.set_data(std::string(data));
    job.Advance(data.size());
    return job.SendToClient(std::move(message));
  };
  SWARM_RETURN_IF_ERROR(
      job.Open(settings).Read(backup, send, {.path = part, .unwraps_file = true}));
  job.Report("Exported " + DescribeRestored(backup, backup.name(), part),
             part.empty() ? &backup : nullptr);
  return Status::Ok();
}

}  // namespace swarm::backup
