#include "backup_choice.h"

#include <algorithm>
#include <set>

#include "access/volume_owner.h"
#include "base/shell_word.h"
#include "base/strings.h"
#include "kit/text.h"
#include "slot_volumes.h"
#include "swarm/times.h"
#include "volumes/task_mounts.h"
#include "volumes/writers.h"

namespace swarm::backup {
namespace {

constexpr const char* kListHint = "\nhint: `swarmctl backup ls --all` lists the backups";

// Builds an item from the backup of a volume that no longer exists.
Item ItemOf(const Backup& backup) {
  Item item;
  item.copy.mutable_volume()->set_name(backup.name());
  item.copy.set_node_id(backup.node_id());
  item.copy.set_hostname(backup.hostname());
  item.copy.set_stack(backup.stack());
  item.only_copy = backup.only_copy();
  return item;
}

// Returns the volume copies that the request refers to. For a volume that no longer exists, builds
// the items from its backups.
Items RequestedItems(Items items, const History& good, const api::BackupRequest& request) {
  std::erase_if(items, [](const Item& item) { return item.copy.node_id().empty(); });
  std::set<std::string> present;
  // If another stack now has a volume of the same name, the requested stack's volume counts as
  // gone.
  for (const Item& item : items) {
    if (request.name().empty() || MatchesRequest(item, request)) present.insert(item.name());
  }
  std::erase_if(items, [&](const Item& item) { return !MatchesRequest(item, request); });
  std::set<std::pair<std::string, std::string>> gone;
  for (auto backup = good.rbegin(); backup != good.rend(); ++backup) {
    const Item item = ItemOf(*backup);
    if (backup->kind() > Backup::DUMP || present.contains(item.name()) ||
        !MatchesRequest(item, request))
      continue;
    if (gone.emplace(item.name(), backup->node_id()).second) items.push_back(item);
    if (item.only_copy) present.insert(item.name());
  }
  return items;
}

// If the request names no volume, the backup is restored to its original volume.
Result<std::vector<Restoration>> ChooseById(const History& all, const Items& items,
                                            api::BackupRequest request) {
  const Backup* backup = FindById(all, request.id());
  if (backup == nullptr || backup->kind() > Backup::DUMP ||
      (request.name().empty() && !request.stack().empty() && backup->stack() != request.stack())) {
    return Status(Code::kNotFound, "there is no backup of a volume with the ID " +
                                       kit::PrintableLine(request.id(), 64) + kListHint);
  }
  if (request.name().empty()) request.set_name(backup->name());
  Items targets = RequestedItems(items, {*backup}, request);
  const auto is_elsewhere = [backup](const Item& item) {
    return item.copy.node_id() != backup->node_id();
  };
  if (!std::ranges::all_of(targets, is_elsewhere)) std::erase_if(targets, is_elsewhere);
  if (targets.empty()) {
    return Status(Code::kNotFound,
                  "there is no volume " + kit::PrintableLine(request.name(), 200) +
                      "\nhint: leave out the name, or make a new volume with --as");
  }
  std::vector<Restoration> chosen;
  for (const Item& item : targets) chosen.push_back({*backup, item.copy});
  return chosen;
}

// Returns whether `item` is the successor of `former`: see slot_volumes.h.
bool Succeeds(const Reader& store, const Item& item, const Item& former) {
  return AreOfOneSlot(item.name(), former.name()) && IsOfExistingSlot(store, item.copy) &&
         IsOfRemovedSlot(store, former.copy) &&
         (item.copy.volume().slot().number() != 0 || item.copy.node_id() == former.copy.node_id());
}

// Like RestorationOf, but a successor without a backup gets the backup of its slot's former volume.
Result<Restoration> OwnOrInherited(const Reader& store, const History& good, const Items& requested,
                                   const Item& item) {
  auto found = RestorationOf(good, item);
  // Deleted volumes come last in `requested`, the newest first. They are preferred, because a
  // former volume that still exists may be the leftover of a much earlier restore.
  for (const bool is_deleted : {true, false}) {
    for (const Item& former : requested) {
      if (!found.ok() && former.copy.volume().has_created_at() != is_deleted &&
          Succeeds(store, item, former))
        found = RestorationOf(good, former);
    }
  }
  if (found.ok()) found->target = item.copy;
  return found;
}

std::vector<Restoration> ChooseNewest(Job& job, const History& good, const Items& items,
                                      const api::BackupRequest& request) {
  std::vector<Restoration> chosen;
  const ViewPtr view = job.Read();
  const Items requested = RequestedItems(items, good, request);
  for (const Item& item : requested) {
    const auto succeeds = [&](const Item& other) { return Succeeds(*view, other, item); };
    if (std::ranges::any_of(requested, succeeds)) continue;
    const auto found = OwnOrInherited(*view, good, requested, item);
    const Status usable =
        found.ok() && request.name().empty() ? CheckHasFiles(*found) : found.status();
    if (usable.ok()) chosen.push_back(*found);
    if (!usable.ok() && request.name().empty() && !item.is_extra_dump)
      job.Warn(item.Describe() + " is not restored: " + usable.message());
  }
  return chosen;
}

}  // namespace

std::string StackWithRights(const Reader& store, const Backup& backup) {
  return backup.kind() > Backup::DUMP
             ? backup.stack()
             : access::StackWithRights(store, backup.name(), backup.stack());
}

Result<History> VisibleBackups(Job& job, const Repository& repository) {
  SWARM_ASSIGN_OR_RETURN(History all, repository.List());
  all = CompleteBackups(std::move(all));
  const ViewPtr view = job.Read();
  for (Backup& backup : all) backup.set_stack(StackWithRights(*view, backup));
  std::erase_if(all, [&job](const Backup& backup) { return !job.caller().Sees(backup.stack()); });
  // Clear `parts`, the number of backups that were made together. The client may not see all of
  // them, and the visible ones would then count as incomplete.
  for (Backup& backup : all) backup.clear_parts();
  return all;
}

bool IsOfOrigin(const Backup& backup, const api::LocalVolume& copy) {
  return backup.kind() == Backup::VOLUME &&
         std::ranges::any_of(copy.origins(), [&backup](const api::LocalVolume::Origin& origin) {
           return origin.name() == backup.name() &&
                  InstantOf(backup) <= ToWallTime(origin.copied_at());
         });
}

Result<Restoration> RestorationOf(const History& good, const Item& item) {
  if (const Backup* newest = NewestOf(good, item.name(), item.copy.node_id(), item.only_copy))
    return Restoration{*newest, item.copy};
  const auto inherited = std::find_if(good.rbegin(), good.rend(), [&item](const Backup& backup) {
    return backup.only_copy() && IsOfOrigin(backup, item.copy);
  });
  if (inherited == good.rend()) return Status(Code::kNotFound, "it has no backup");
  return Restoration{*inherited, item.copy};
}

Status CheckHasFiles(const Restoration& restoration) {
  if (restoration.backup.kind() == Backup::VOLUME) return Status::Ok();
  const std::string name = base::ShellWord(restoration.backup.name());
  return {Code::kFailedPrecondition,
          "the backup of " + name +
              " is a dump, which only the application can load\nhint: `swarmctl backup export " +
              name + " FILE --id " + restoration.backup.id() +
              "` exports the dump. If a task waits for the lost volume, `swarmctl volume forget " +
              name + "` lets it start empty"};
}

std::string EmptinessWarning(const History& good, const Restoration& restoration) {
  const Backup& taken = restoration.backup;
  if (taken.kind() != Backup::VOLUME || taken.file_bytes() > 0) return "";
  History earlier = good;
  std::erase_if(earlier, [&taken](const Backup& backup) {
    return backup.file_bytes() == 0 || backup.instant_ms() > taken.instant_ms();
  });
  const Backup* full = NewestOf(earlier, taken.name(), taken.node_id(), taken.only_copy());
  if (full == nullptr) return "";
  return "the backup of " + taken.name() + " of " + kit::DateText(InstantOf(taken)) +
         " is empty; `swarmctl backup restore " +
         base::ShellWord(restoration.target.volume().name()) + " --id " + full->id() +
         "` restores its files from " + kit::DateText(InstantOf(*full));
}

Result<std::vector<Restoration>> ChooseBackups(Job& job, const api::BackupSettings& settings,
                                               const api::BackupRequest& request,
                                               bool leaves_volume) {
  const bool means_one = !request.name().empty() || !request.id().empty();
  if (!means_one && (leaves_volume || request.stack().empty() || !request.part().empty()))
    return Status(Code::kInvalidArgument, "name the volume");
  job.Begin("opening the repository");
  SWARM_ASSIGN_OR_RETURN(const History all, VisibleBackups(job, job.Open(settings)));
  const History good = GoodBackups(all, request.at());
  const Items items = CoverageOf(*job.Read(), settings, job.Now());
  std::vector<Restoration> chosen;
  if (request.id().empty()) {
    chosen = ChooseNewest(job, good, items, request);
  } else {
    SWARM_ASSIGN_OR_RETURN(chosen, ChooseById(all, items, request));
  }
  std::vector<std::string> nodes;
  for (const Restoration& one : chosen) {
    const bool leaves_slot = volumes::MayNameSlotVolume(one.backup.name()) &&
                             (leaves_volume || !one.target.volume().has_slot() ||
                              one.target.volume().name() != one.backup.name());
    if (!job.is_admin() && (one.backup.of_machine() || leaves_slot)) {
      return Status(
          Code::kPermissionDenied,
          "only an admin can read the backup of a folder or of an image's VOLUME, such as " +
              one.backup.name() + "\nhint: name each of the other volumes");
    }
    nodes.push_back(one.target.hostname());
  }
  if (chosen.empty()) {
    return Status(Code::kNotFound,
                  "there is no such backup" +
                      std::string(request.has_at() ? " until that time" : "") + kListHint +
                      ". Name a folder by its whole path, and a stack with --stack");
  }
  if (means_one && chosen.size() > 1) {
    return Status(Code::kFailedPrecondition,
                  "there are backups of " + chosen.front().target.volume().name() +
                      " from several nodes: " + kit::PrintableLine(base::Join(nodes, ", "), 200) +
                      "\nhint: choose one with --node NODE");
  }
  for (const Restoration& one : chosen) {
    if (const std::string warning = EmptinessWarning(good, one); !warning.empty())
      job.Warn(warning);
  }
  return chosen;
}

}  // namespace swarm::backup
