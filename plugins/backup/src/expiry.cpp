#include "expiry.h"

#include <algorithm>
#include <set>

#include "generations.h"
#include "swarm/times.h"

namespace swarm::backup {
namespace {

Result<History> OwnBackups(Job& job, const Repository& repository,
                           const api::BackupSettings& settings) {
  SWARM_ASSIGN_OR_RETURN(History all, repository.List());
  SWARM_RETURN_IF_ERROR(CheckIsWriter(job, settings, all));
  std::erase_if(
      all, [&job](const Backup& backup) { return backup.cluster_id() != job.shared().cluster_id; });
  return all;
}

Status Remove(Job& job, const Repository& repository, const std::vector<std::string>& ids) {
  const std::unique_lock no_reader(job.shared().reading, std::try_to_lock);
  if (!no_reader)
    return {Code::kAborted,
            "a restore or an export was in progress; try again when it has finished"};
  job.Begin("removing old backups");
  SWARM_RETURN_IF_ERROR(repository.Forget(ids));
  return repository.Prune();
}

History NamedBy(const History& all, const api::BackupRequest& request) {
  const auto fits = [](const std::string& wanted, const std::string& value) {
    return wanted.empty() || wanted == value;
  };
  History named = CompleteBackups(all);
  std::erase_if(named, [&](const Backup& backup) {
    return backup.kind() == Backup::IMAGE || !fits(request.name(), backup.name()) ||
           !fits(request.stack(), backup.stack()) || !fits(request.id(), backup.id()) ||
           !(fits(request.node(), backup.node_id()) || request.node() == backup.hostname());
  });
  for (Backup& backup : named) backup.clear_parts();
  // Include the drafts (preliminary backups, see save_volumes.cpp), which also hold the volume's
  // files.
  for (const Backup& draft : all) {
    if (draft.kind() == Backup::DRAFT &&
        std::ranges::count(named, draft.draft_of(), &Backup::name) > 0)
      named.push_back(draft);
  }
  return named;
}

// Backups that were made together form a set, and the restic tag `parts` gives its size. Removes
// that tag from the remaining backups of each set that loses a backup. Otherwise the set would
// count as incomplete.
Status DetachCompanions(const Repository& repository, const History& all, const History& gone) {
  std::map<std::uint32_t, std::vector<std::string>> by_parts;
  for (const Backup& backup : CompleteBackups(all)) {
    const auto is_companion = [&backup](const Backup& one) {
      return one.instant_ms() == backup.instant_ms() && one.node_id() == backup.node_id();
    };
    if (backup.parts() > 1 && FindById(gone, backup.id()) == nullptr &&
        std::ranges::any_of(gone, is_companion))
      by_parts[backup.parts()].push_back(backup.id());
  }
  for (const auto& [parts, ids] : by_parts)
    SWARM_RETURN_IF_ERROR(repository.RemoveTag("parts: " + std::to_string(parts), ids));
  return Status::Ok();
}

// Returns the backups in `named` that would have expired if all had been made with the retention
// `keep`. If `keep` is empty, each volume's current retention applies.
History BeyondPolicy(History named, const Items& items, const std::string& keep,
                     const cron::Zone& zone) {
  std::map<std::string, std::string> policies;
  for (const Backup& backup : named) policies[backup.name()] = backup.keep();
  for (const Item& item : items) {
    if (item.not_covered.empty()) policies[item.name()] = item.keep.Text();
  }
  for (Backup& backup : named) {
    backup.set_keep(keep.empty() ? policies[backup.name()] : keep);
    backup.clear_schedules();
    backup.clear_by_deployer();
  }
  const std::vector<std::string> expired = Expired(named, zone);
  std::erase_if(named, [&expired](const Backup& backup) {
    return std::ranges::count(expired, backup.id()) == 0;
  });
  return named;
}

// Updates the stored statuses, so that `swarmctl backup ls` shows no backup that was removed.
Status CorrectStatuses(Job& job, const Items& items, const History& gone, const History& left) {
  for (const Item& item : items) {
    if (std::ranges::count(gone, item.name(), &Backup::name) == 0) continue;
    const Backup* newest = NewestOf(left, item.name(), item.copy.node_id(), item.only_copy);
    const bool has_full = std::ranges::count(left, item.status.last_full().id(), &Backup::id) > 0;
    const auto correct = [has_full, time = newest != nullptr
                                               ? std::optional(newest->time())
                                               : std::nullopt](api::BackupStatus& status) {
      if (!has_full) status.clear_last_full();
      if (time) *status.mutable_saved()->mutable_good_at() = *time;
      if (!time) status.mutable_saved()->clear_good_at();
      if (!time) status.clear_verified();
    };
    SWARM_RETURN_IF_ERROR(job.ChangeStatus(item, correct));
  }
  return Status::Ok();
}

}  // namespace

Status RemoveExpired(Job& job, const Repository& repository, const api::BackupSettings& settings,
                     const Item& state) {
  const auto remove = [&]() -> Result<WallTime> {
    SWARM_ASSIGN_OR_RETURN(const History all, OwnBackups(job, repository, settings));
    const std::vector<std::string> expired = Expired(all, ZoneOf(settings));
    if (!expired.empty() || state.status.pruned().has_failed_at())
      SWARM_RETURN_IF_ERROR(Remove(job, repository, expired));
    return job.Now();
  };
  if (!settings.no_prune()) {
    const Result<WallTime> outcome = remove();
    if (!outcome.ok()) job.Warn("old backups were not removed: " + outcome.status().message());
    SWARM_RETURN_IF_ERROR(job.Record({state}, &api::BackupStatus::mutable_pruned, outcome));
  }
  const ViewPtr view = job.Read();
  std::set<std::string> used;
  for (const Item& item : CoverageOf(*view, settings, job.Now()))
    used.insert({StatusKey(item.name(), ""), StatusKey(item.name(), item.copy.node_id())});
  for (const std::string& key : kStatuses.Keys(*view)) {
    if (!used.contains(key))
      SWARM_RETURN_IF_ERROR(
          job.Write([key](Transaction& tx) { return kStatuses.Remove(tx, key); }));
  }
  return Status::Ok();
}

Status ForgetBackups(Job& job, const api::ForgetBackupsRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckNotOnStandby(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  const api::BackupRequest& meant = request.backups();
  if (request.all() && meant.name().empty() && meant.stack().empty())
    return {Code::kInvalidArgument, "--all needs the name of a volume, or --stack"};
  if (!request.keep().empty())
    SWARM_RETURN_IF_ERROR(Retention::Parse(request.keep()).status().WithContext("--keep"));
  const Repository repository = job.Open(settings);
  job.Begin("opening the repository");
  SWARM_ASSIGN_OR_RETURN(History all, OwnBackups(job, repository, settings));
  History gone = NamedBy(all, meant);
  if (gone.empty())
    return {Code::kNotFound,
            "there is no such backup\nhint: `swarmctl backup ls --all` lists them"};
  const Items items = CoverageOf(*job.Read(), settings, job.Now());
  if (!request.all() && meant.id().empty())
    gone = BeyondPolicy(std::move(gone), items, request.keep(), ZoneOf(settings));
  std::vector<std::string> ids;
  for (const Backup& backup : gone) {
    ids.push_back(backup.id());
    api::BackupProgress message;
    *message.mutable_backup() = backup;
    if (backup.kind() != Backup::DRAFT) SWARM_RETURN_IF_ERROR(job.SendToClient(std::move(message)));
  }
  if (request.dry_run() || ids.empty()) return Status::Ok();
  SWARM_RETURN_IF_ERROR(DetachCompanions(repository, all, gone));
  const Status removed = Remove(job, repository, ids);
  SWARM_ASSIGN_OR_RETURN(all, repository.List());
  SWARM_RETURN_IF_ERROR(CorrectStatuses(job, items, gone, GoodBackups(std::move(all))));
  if (removed.ok() || !settings.no_prune()) return removed;
  return removed.WithMessage(removed.message() +
                             "\nhint: if the storage is append-only, run `restic forget --prune "
                             "ID` with credentials that may delete");
}

}  // namespace swarm::backup
