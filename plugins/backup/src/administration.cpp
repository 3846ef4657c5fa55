#include "administration.h"

#include <algorithm>
#include "backup/storage_variables.h"
#include "generations.h"
#include "recovery.h"
#include "swarm/times.h"

namespace swarm::backup {
namespace {

std::int64_t NowMs(const Job& job) {
  return job.Now().time_since_epoch() / std::chrono::milliseconds(1);
}

// Tests the repository, and creates it if it is absent and `may_create` is set. Returns whether it
// was newly created. If `keep` is empty in `settings`, it is taken from the existing backups.
Result<bool> TryRepository(Job& job, bool may_create, bool changes_repository,
                           api::BackupSettings* settings) {
  const Repository repository = job.Open(*settings);
  job.Begin("trying the repository");
  const Status opened = repository.Open();
  if (opened.code() == Code::kNotFound && may_create) {
    SWARM_RETURN_IF_ERROR(repository.Create());
    settings->clear_generation();
    settings->clear_superseded_at();
    return true;
  }
  SWARM_RETURN_IF_ERROR(opened);
  SWARM_ASSIGN_OR_RETURN(const History all, repository.List());
  if (std::ranges::count(all, job.shared().cluster_id, &Backup::cluster_id) != std::ssize(all)) {
    return Status(Code::kFailedPrecondition,
                  "the repository has the backups of another cluster"
                  "\nhint: choose another path. To recover that cluster, run `swarmctl init "
                  "--from` on a machine that is in no cluster");
  }
  const auto state = std::ranges::find(all.rbegin(), all.rend(), Backup::CLUSTER, &Backup::kind);
  if (settings->keep().empty() && state != all.rend()) settings->set_keep(state->keep());
  if (changes_repository) {
    settings->set_generation(NewestGeneration(all));
    settings->clear_superseded_at();
  }
  if (kit::IsOnStandby(*job.Read())) return false;
  SWARM_RETURN_IF_ERROR(repository.TryToWrite());
  // Begin a new generation (generations.h), so that the cluster that last wrote to the repository
  // stops writing if it is still running.
  if (changes_repository && settings->generation() > 0)
    SWARM_RETURN_IF_ERROR(BeginGeneration(job, NowMs(job), settings));
  return false;
}

// Removes the backup statuses, which refer to a repository that is no longer used.
Status RemoveStatuses(Job& job) {
  for (const std::string& key : kStatuses.Keys(*job.Read()))
    SWARM_RETURN_IF_ERROR(job.Write([key](Transaction& tx) { return kStatuses.Remove(tx, key); }));
  return Status::Ok();
}

// Clears the recorded failures of pruning or verification if the request turns that step off.
Status ClearFailures(Job& job, const api::BackupSettings& request) {
  if (!request.no_prune() && !request.no_verify()) return Status::Ok();
  for (const std::string& key : kStatuses.Keys(*job.Read())) {
    SWARM_RETURN_IF_ERROR(job.Write([key, request](Transaction& tx) {
      auto status = kStatuses.Get(tx, key);
      if (status && request.no_prune()) status->clear_pruned();
      if (status && request.no_verify() && status->verified().has_failed_at())
        status->clear_verified();
      return status ? kStatuses.Put(tx, key, *status) : Status::Ok();
    }));
  }
  return Status::Ok();
}

bool HasTemporaryCredentials(const api::BackupSettings& settings) {
  return settings.repository().environment().contains(kSessionToken);
}

constexpr const char* kLastingCredentialsHint =
    "export the access key of a user, unset AWS_SESSION_TOKEN, and run `swarmctl backup enable` "
    "with the repository's address";

}  // namespace

Status EnableBackups(Job& job, const api::BackupSettings& request) {
  if (HasTemporaryCredentials(request)) {
    return {Code::kInvalidArgument,
            std::string(
                "credentials with AWS_SESSION_TOKEN expire, and the backups would stop\nhint: ") +
                kLastingCredentialsHint};
  }
  const ViewPtr view = job.Read();
  api::BackupSettings settings;
  settings.set_schedule(kDefaultSchedule);
  settings.set_zone("UTC");
  settings = kSettings.Get(*view, kOnlyKey).value_or(settings);
  const std::string& address = request.repository().address();
  const bool changes_repository =
      !address.empty() &&
      WithoutPassword(address) != WithoutPassword(settings.repository().address());
  if (changes_repository) {
    // The credentials for the old storage must not be sent to the new storage.
    const std::string key = settings.repository().key();
    settings.clear_repository();
    settings.mutable_repository()->set_key(key);
  }
  const std::string keep_before = settings.keep();
  api::BackupSettings changes = request;
  changes.clear_generation();
  changes.clear_superseded_at();
  if (changes.repository().environment().contains("AWS_ACCESS_KEY_ID"))
    settings.mutable_repository()->mutable_environment()->erase(kSessionToken);
  settings.MergeFrom(changes);
  SWARM_RETURN_IF_ERROR(CheckAccess(settings.repository()));
  SWARM_RETURN_IF_ERROR(
      cron::Expression::Parse(settings.schedule()).status().WithContext("--schedule"));
  if (!settings.keep().empty())
    SWARM_RETURN_IF_ERROR(Retention::Parse(settings.keep()).status().WithContext("--keep"));
  SWARM_RETURN_IF_ERROR(cron::Zone::Find(settings.zone()).status().WithContext("--zone"));
  SWARM_ASSIGN_OR_RETURN(const bool is_new,
                         TryRepository(job, !address.empty(), changes_repository, &settings));
  if (settings.keep().empty()) settings.set_keep("last=3 daily=7 weekly=4 monthly=6");
  if (changes_repository || is_new) {
    SetTimestamp(job.Now(), settings.mutable_enabled_at());
    SWARM_RETURN_IF_ERROR(RemoveStatuses(job));
  }
  SWARM_RETURN_IF_ERROR(
      job.Write([settings](Transaction& tx) { return kSettings.Put(tx, kOnlyKey, settings); }));
  SWARM_RETURN_IF_ERROR(ClearFailures(job, request));
  if (!keep_before.empty() && keep_before != settings.keep() && !is_new)
    job.Report(
        "Existing backups are kept at least as long as the previous rule required; `swarmctl "
        "backup forget` lists those that the new rule would not keep");
  if (address.starts_with('/'))
    job.Warn(
        "this is a local folder on whichever manager is the leader: put it on another disk or "
        "machine, and mount it on all managers");
  job.Report(std::string("Backups go to the ") + (is_new ? "new " : "") + "repository " +
             WithoutPassword(settings.repository().address()) + ", at \"" + settings.schedule() +
             "\" in " + settings.zone() +
             (settings.no_prune() ? ", and are never removed" : ", and keep " + settings.keep()) +
             (settings.no_verify() ? ". They are verified only on request" : ""));
  return Status::Ok();
}

Status DisableBackups(Job& job, const api::BackupRequest& /*request*/) {
  SWARM_RETURN_IF_ERROR(job.Write([](Transaction& tx) { return kSettings.Remove(tx, kOnlyKey); }));
  SWARM_RETURN_IF_ERROR(RemoveStatuses(job));
  job.Report(
      "Backups are disabled. Existing backups stay in the repository. Keep the key, because the "
      "cluster no longer stores it");
  return Status::Ok();
}

Status ResumeBackups(Job& job, const api::BackupRequest& /*request*/) {
  const auto recovery = kRecovery.Get(*job.Read(), kOnlyKey);
  auto settings = kSettings.Get(*job.Read(), kOnlyKey);
  if (!recovery && !(settings && settings->has_superseded_at()))
    return {Code::kFailedPrecondition,
            "there is nothing to resume: only a cluster that was recovered with `swarmctl init "
            "--from` needs this command"};
  if (recovery && !recovery->tried())
    return {Code::kFailedPrecondition,
            "the cluster's data is not restored yet"
            "\nhint: `swarmctl backup ls` shows the progress"};
  const api::Recovery ended = recovery.value_or(api::Recovery());
  if (settings) {
    SWARM_RETURN_IF_ERROR(
        BeginGeneration(job, ended.until_ms() != 0 ? ended.until_ms() : NowMs(job), &*settings));
  }
  SWARM_RETURN_IF_ERROR(job.Write([settings, id = ended.paused_node()](Transaction& tx) {
    SWARM_RETURN_IF_ERROR(ActivatePausedNode(tx, id));
    if (settings) SWARM_RETURN_IF_ERROR(kSettings.Put(tx, kOnlyKey, *settings));
    return kRecovery.Remove(tx, kOnlyKey);
  }));
  for (const std::string& missing : ended.missing())
    job.Warn("this is no longer retried: " + missing);
  if (settings && HasTemporaryCredentials(*settings))
    job.Warn(std::string("the storage's credentials will expire; ") + kLastingCredentialsHint);
  job.Report(
      "Backups and scheduled jobs run again. Any other cluster stops writing to the repository");
  return Status::Ok();
}

Status GetBackupKey(Job& job, const api::BackupRequest& /*request*/) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  api::BackupProgress message;
  message.set_data(settings.repository().key());
  return job.SendToClient(std::move(message));
}

Status UnlockRepository(Job& job, const api::BackupRequest& /*request*/) {
  SWARM_RETURN_IF_ERROR(CheckNotOnStandby(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_RETURN_IF_ERROR(job.Open(settings).RemoveAllLocks());
  job.Report("The repository has no locks now");
  return Status::Ok();
}

}  // namespace swarm::backup
