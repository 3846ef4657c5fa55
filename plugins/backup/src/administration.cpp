#include "administration.h"

#include <algorithm>
#include "constraint/defaults.h"
#include "recovery.h"
#include "swarm/times.h"

namespace swarm::backup {
namespace {

Status CheckCluster(const Reader& store) {
  if (constraint::KeepsData(constraint::DefaultsOf(store))) return Status::Ok();
  return {Code::kFailedPrecondition,
          "backups of volumes need the defaults 3\nhint: see `swarmctl cluster update default "
          "--defaults 3 --dry-run`"};
}

// Returns whether it is new. An empty `keep` becomes that of its backups.
Result<bool> TryRepository(Job& job, const Repository& repository, bool may_create,
                           std::string* keep) {
  job.Begin("trying the repository");
  const Status opened = repository.Open();
  if (opened.code() == Code::kNotFound && may_create) {
    SWARM_RETURN_IF_ERROR(repository.Create());
    return true;
  }
  SWARM_RETURN_IF_ERROR(opened);
  SWARM_ASSIGN_OR_RETURN(const History all, repository.List());
  if (std::ranges::count(all, job.shared().cluster_id, &Backup::cluster_id) != std::ssize(all)) {
    return Status(Code::kFailedPrecondition,
                  "the repository has the backups of another cluster\nhint: choose another path. "
                  "To bring that cluster back, run "
                  "`swarmctl init --from` on a machine that is in no cluster");
  }
  const auto state = std::ranges::find(all.rbegin(), all.rend(), Backup::CLUSTER, &Backup::kind);
  if (keep->empty() && state != all.rend()) *keep = state->keep();
  if (!IsOnStandby(*job.Read())) SWARM_RETURN_IF_ERROR(repository.TryToWrite());
  return false;
}

// They speak of a repository that is no longer used.
Status RemoveStatuses(Job& job) {
  for (const std::string& key : kStatuses.Keys(*job.Read()))
    SWARM_RETURN_IF_ERROR(job.Write([key](Transaction& tx) { return kStatuses.Remove(tx, key); }));
  return Status::Ok();
}

}  // namespace

Status EnableBackups(Job& job, const api::BackupSettings& request) {
  const ViewPtr view = job.Read();
  SWARM_RETURN_IF_ERROR(CheckCluster(*view));
  api::BackupSettings settings;
  settings.set_schedule("0 3 * * *");

  settings.set_zone("UTC");
  settings = kSettings.Get(*view, kOnlyKey).value_or(settings);
  const std::string& address = request.repository().address();
  const bool moves = !address.empty() &&
                     WithoutPassword(address) != WithoutPassword(settings.repository().address());
  if (moves) {
    // The credentials of one storage must not reach another.
    const std::string key = settings.repository().key();
    settings.clear_repository();
    settings.mutable_repository()->set_key(key);
  }
  settings.MergeFrom(request);
  SWARM_RETURN_IF_ERROR(CheckAccess(settings.repository()));
  SWARM_RETURN_IF_ERROR(
      cron::Expression::Parse(settings.schedule()).status().WithContext("--schedule"));
  if (!settings.keep().empty())
    SWARM_RETURN_IF_ERROR(Retention::Parse(settings.keep()).status().WithContext("--keep"));
  SWARM_RETURN_IF_ERROR(cron::Zone::Find(settings.zone()).status().WithContext("--zone"));
  SWARM_ASSIGN_OR_RETURN(const bool is_new,
                         TryRepository(job, job.Open(settings.repository()), !address.empty(),
                                       settings.mutable_keep()));
  if (settings.keep().empty()) settings.set_keep("last=3 daily=7 weekly=4 monthly=6");
  if (moves || is_new) {
    SetTimestamp(job.Now(), settings.mutable_enabled_at());
    SWARM_RETURN_IF_ERROR(RemoveStatuses(job));
  }
  SWARM_RETURN_IF_ERROR(
      job.Write([settings](Transaction& tx) { return kSettings.Put(tx, kOnlyKey, settings); }));
  if (address.starts_with('/'))
    job.Warn(
        "this is a folder of whichever manager leads: put it on another disk or machine, and mount "
        "it on all managers");
  job.Report(std::string("Backups go to the ") + (is_new ? "new " : "") + "repository " +
             WithoutPassword(settings.repository().address()) + ", at \"" + settings.schedule() +
             "\" in " + settings.zone() + ", and keep " + settings.keep());
  return Status::Ok();
}

Status DisableBackups(Job& job, const api::BackupRequest& /*request*/) {
  SWARM_RETURN_IF_ERROR(job.Write([](Transaction& tx) { return kSettings.Remove(tx, kOnlyKey); }));
  SWARM_RETURN_IF_ERROR(RemoveStatuses(job));
  job.Report(
      "Backups are disabled. Those in the repository stay. Keep the key, because the cluster has "
      "forgotten it");
  return Status::Ok();
}

Status ResumeBackups(Job& job, const api::BackupRequest& /*request*/) {
  const auto recovery = kRecovery.Get(*job.Read(), kOnlyKey);
  if (!recovery)
    return {
        Code::kFailedPrecondition,
        "there is nothing to resume: only a cluster from `swarmctl init --from` waits for this"};
  if (!recovery->tried())
    return {Code::kFailedPrecondition,
            "the cluster's data is not back yet\nhint: `swarmctl backup ls` shows the progress"};
  SWARM_RETURN_IF_ERROR(job.Write([id = recovery->paused_node()](Transaction& tx) {
    SWARM_RETURN_IF_ERROR(ActivatePausedNode(tx, id));
    return kRecovery.Remove(tx, kOnlyKey);
  }));
  for (const std::string& missing : recovery->missing())
    job.Warn("this is no longer tried again: " + missing);
  job.Report("Backups and scheduled jobs run again");
  return Status::Ok();
}

Status UnlockRepository(Job& job, const api::BackupRequest& /*request*/) {
  SWARM_RETURN_IF_ERROR(CheckNotOnStandby(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_RETURN_IF_ERROR(job.Open(settings.repository()).RemoveAllLocks());
  job.Report("The repository has no locks now");
  return Status::Ok();
}

}  // namespace swarm::backup
