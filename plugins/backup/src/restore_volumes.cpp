#include "restore_volumes.h"

#include <algorithm>
#include <set>
#include "base/strings.h"
#include "kit/text.h"
#include "volumes/stored_copies.h"
#include "volumes/task_mounts.h"
#include "volumes/writers.h"

namespace swarm::backup {
namespace {

// A volume that is gone, as its backup knows it.
Item ItemOf(const Backup& backup) {
  Item item;
  item.copy.mutable_volume()->set_name(backup.name());
  item.copy.set_node_id(backup.node_id());
  item.copy.set_hostname(backup.hostname());
  item.copy.set_stack(backup.stack());
  item.only_copy = backup.only_copy();
  return item;
}

// The copies that the request means, and for names without one, those that there were.
Items MeantItems(Items items, const History& good, const api::BackupRequest& request) {
  std::set<std::string> present;
  // A name that has passed to another stack is not this stack's any more.
  for (const Item& item : items) {
    if (request.name().empty() || IsMeant(item, request)) present.insert(item.name());
  }
  std::erase_if(items,
                [&](const Item& item) { return item.is_state() || !IsMeant(item, request); });
  std::set<std::pair<std::string, std::string>> gone;
  for (auto backup = good.rbegin(); backup != good.rend(); ++backup) {
    const Item item = ItemOf(*backup);
    if (backup->kind() > Backup::DUMP || present.contains(item.name()) || !IsMeant(item, request))
      continue;
    if (gone.emplace(item.name(), backup->node_id()).second) items.push_back(item);
    if (item.only_copy) present.insert(item.name());
  }
  return items;
}

// `leaves_volume`: the files go elsewhere, so the guard of the volume is not asked.
Result<std::vector<Restoration>> Choose(Job& job, const api::BackupSettings& settings,
                                        const api::BackupRequest& request, bool leaves_volume) {
  if (request.name().empty() && (leaves_volume || request.stack().empty()))
    return Status(Code::kInvalidArgument, "name the volume");
  job.Begin("opening the repository");
  SWARM_ASSIGN_OR_RETURN(History good, job.Open(settings.repository()).List());
  good = GoodBackups(std::move(good), request.at());
  std::erase_if(good, [&job](const Backup& backup) { return !job.caller().Sees(backup.stack()); });
  std::vector<Restoration> chosen;
  std::vector<std::string> nodes;
  for (const Item& item : MeantItems(CoverageOf(*job.Read(), settings, job.Now()), good, request)) {
    const auto found = RestorationOf(good, item);
    const Status usable =
        found.ok() && request.name().empty() ? CheckHasFiles(*found) : found.status();
    if (!usable.ok() && request.name().empty())
      job.Warn(item.Describe() + " stays as it is: " + usable.message());
    if (!usable.ok()) continue;
    const bool leaves_slot = volumes::MayNameSlotVolume(item.name()) &&
                             (leaves_volume || !item.copy.volume().has_slot());
    if (!job.is_admin() && (found->backup.of_machine() || leaves_slot))
      return Status(
          Code::kPermissionDenied,
          "only an admin can read the backup of a folder or of an image's VOLUME, such as " +
              item.name() + "\nhint: name each of the other volumes");
    chosen.push_back(*found);
    nodes.push_back(item.copy.hostname());
  }
  if (chosen.empty()) {
    return Status(Code::kNotFound, "there is no such backup" +
                                       std::string(request.has_at() ? " until that time" : "") +
                                       "\nhint: `swarmctl backup ls --all` lists the backups. Name "
                                       "a folder by its whole path, and a stack with --stack");
  }
  if (request.name().empty() || chosen.size() == 1) return chosen;
  return Status(Code::kFailedPrecondition,
                "there are backups of " + request.name() +
                    " from several nodes: " + kit::PrintableLine(base::Join(nodes, ", "), 200) +
                    "\nhint: choose one with --node NODE");
}

}  // namespace

Result<Restoration> RestorationOf(const History& good, const Item& item) {
  const Backup* newest = NewestOf(good, item.name(), item.copy.node_id(), item.only_copy);
  if (newest == nullptr) return Status(Code::kNotFound, "it has no backup");
  return Restoration{*newest, item.copy};
}

Status CheckHasFiles(const Restoration& restoration) {
  if (restoration.backup.kind() == Backup::VOLUME) return Status::Ok();
  const std::string& name = restoration.backup.name();
  return {Code::kFailedPrecondition,
          "the backup of " + name +
              " is a dump, which only its program can load\nhint: `swarmctl backup export " + name +
              " FILE` gets it. If a task waits for the lost volume, `swarmctl volume forget " +
              name + "` lets it start empty"};
}

Status RestoreVolumes(Job& job, const Repository& repository, const std::vector<Restoration>& all,
                      bool as_caller) {
  api::ImportLocalVolumeRequest first;
  for (const Restoration& one : all) {
    SWARM_RETURN_IF_ERROR(CheckHasFiles(one));
    api::LocalVolume& target = *first.add_restored();
    target.mutable_volume()->set_name(one.target.volume().name());
    target.mutable_volume()->mutable_size()->set_disk_bytes(one.backup.disk_bytes());
    target.set_node_id(one.target.node_id());
    target.set_hostname(one.target.hostname());
    target.set_stack(one.target.stack());
  }
  const auto channel =
      as_caller ? access::ChannelAs(job.shared().own, job.caller()) : job.shared().own;
  const auto stream = job.OpenStream("/swarmd.v1.LocalVolumes/RestoreLocalVolumes",
                                     Payload::Of(std::move(first)), channel.get());
  SWARM_RETURN_IF_ERROR(job.Next<api::VolumeTransfer>(*stream).status());
  const Sink send = [&](std::string_view data) {
    api::ImportLocalVolumeRequest piece;
    piece.set_data(std::string(data));
    piece.set_end_of_input(data.empty());
    job.Advance(data.size());
    return job.Send(*stream, Payload::Of(std::move(piece)));
  };
  for (const Restoration& one : all) {
    job.Begin("reading the backup of " + one.backup.name(), one.backup.file_bytes(),
              &one.backup.stack());
    SWARM_RETURN_IF_ERROR(repository.Read(one.backup, send));
    SWARM_RETURN_IF_ERROR(send({}));
  }
  for (;;) {
    SWARM_ASSIGN_OR_RETURN(const auto response, job.Next<api::VolumeTransfer>(*stream));
    if (!response) return Status::Ok();
    if (response->step() == api::VolumeTransfer::STOPPING) job.Begin("stopping the tasks");
    if (!response->warning().empty()) job.Warn(response->warning());
  }
}

Status ListBackups(Job& job, const api::ListBackupsRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(History all, job.Open(settings.repository()).List());
  for (Backup& backup : GoodBackups(std::move(all))) {
    if (!job.caller().Sees(backup.stack()) ||
        (!request.name().empty() && !HasDataOf(backup, request.name())))
      continue;
    api::BackupProgress message;
    *message.mutable_backup() = std::move(backup);
    SWARM_RETURN_IF_ERROR(job.Tell(std::move(message)));
  }
  return Status::Ok();
}

Status RestoreFromBackup(Job& job, const api::BackupRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  const std::string& new_name = request.new_name();
  SWARM_ASSIGN_OR_RETURN(auto chosen, Choose(job, settings, request, !new_name.empty()));
  if (!new_name.empty()) {
    SWARM_RETURN_IF_ERROR(volumes::CheckVolumeName(new_name));
    for (const api::LocalVolume& copy : volumes::StoredCopies(*job.Read(), new_name)) {
      // A restore that has failed leaves a record without a volume, for a moment.
      if (copy.state() == api::LocalVolume::SET_ASIDE && !copy.volume().has_created_at()) continue;
      return {Code::kAlreadyExists,
              "volume " + new_name + " exists already\nhint: give --as a new name"};
    }
    api::LocalVolume& target = chosen.front().target;
    target.mutable_volume()->set_name(new_name);
    if (job.is_admin() && !new_name.starts_with(target.stack() + "_")) target.clear_stack();
  }
  SWARM_RETURN_IF_ERROR(RestoreVolumes(job, job.Open(settings.repository()), chosen, true));
  for (const auto& [backup, target] : chosen)
    job.Report("Restored " + volumes::DescribeData(target.volume().name()) + " as it was at " +
                   kit::DateText(InstantOf(backup)),
               &backup);
  return Status::Ok();
}

Status ExportBackup(Job& job, const api::BackupRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(const auto chosen, Choose(job, settings, request, true));
  const Backup& backup = chosen.front().backup;
  job.Begin("reading the backup of " + backup.name(), backup.file_bytes());
  SWARM_RETURN_IF_ERROR(job.Open(settings.repository()).Read(backup, [&job](std::string_view data) {
    api::BackupProgress message;
    message.set_data(std::string(data));
    job.Advance(data.size());
    return job.Tell(std::move(message));
  }));
  job.Report("Exported " + volumes::DescribeData(backup.name()) + " as it was at " +
                 kit::DateText(InstantOf(backup)),
             &backup);
  return Status::Ok();
}

}  // namespace swarm::backup
