#include "save.h"

#include <google/protobuf/util/delimited_message_util.h>
#include <algorithm>
#include <set>
#include <sstream>
#include "expiry.h"
#include "generations.h"
#include "images.h"
#include "node_calls.h"
#include "save_volumes.h"
#include "swarm/times.h"
#include "swarmd/v1/backup.calls.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "verify.h"

namespace swarm::backup {
namespace {

// Less than a week, so that the verification is due on the same night of the next week.
constexpr Duration kVerifyInterval = std::chrono::hours((7 * 24) - 12);
constexpr Duration kVerifyRetry = std::chrono::hours(12);
constexpr Duration kLongestDump = std::chrono::hours(2);

Result<WallTime> SaveDump(Job& job, const Repository& repository, const Items& group) {
  const Item& first = group.front();
  Backup backup = job.NewBackup(Backup::DUMP, first);
  backup.set_changed_since(first.copy.volume().created_at().seconds());
  for (std::size_t i = 1; i < group.size(); ++i) backup.add_other_names(group[i].name());
  const Source dump = [&](const Sink& sink) {
    job.Begin("saving a dump of " + first.Describe(), 0, &first.copy.stack());
    const Sink counted = [&](std::string_view data) {
      job.Advance(data.size());
      return sink(data);
    };
    Status status = RunInTask(job, *first.dumper, first.copy.node_id(),
                              PolicyOf(first.dumper->spec()).dump, counted, kLongestDump);
    if (status.ok() && job.progress().done_bytes() == 0)
      status = {Code::kFailedPrecondition, "it wrote nothing to standard output"};
    return status.WithContext("the command in swarm.backup.dump of " +
                              first.dumper->spec().annotations().name());
  };
  SWARM_ASSIGN_OR_RETURN(const Backup saved, repository.Save(backup, dump));
  job.Report((first.is_extra_dump ? "Saved " : "Saved a dump of ") + first.Describe(), &saved);
  return InstantOf(saved);
}

Status WriteState(Job& job, const Sink& sink) {
  const auto stream = job.OpenStream(api::Backups::kCreateBackup, {});
  for (;;) {
    SWARM_ASSIGN_OR_RETURN(const auto piece, job.Next<api::BackupPiece>(*stream));
    if (!piece) return {Code::kDataLoss, "the copy of the store is incomplete"};
    std::ostringstream header;
    if (piece->has_header())
      google::protobuf::util::SerializeDelimitedToOstream(piece->header(), &header);
    SWARM_RETURN_IF_ERROR(sink(header.str() + piece->data()));
    if (piece->last()) return job.Finish(*stream);
  }
}

// If an image cannot be saved, the cluster's state is still saved, but the attempt counts as
// failed.
Result<WallTime> SaveState(Job& job, const Repository& repository, const History& history,
                           const Item& item) {
  std::vector<Status> failures;
  SWARM_ASSIGN_OR_RETURN(const auto images, SaveImages(job, repository, history, &failures));
  job.Begin("saving " + item.Describe());
  Backup backup = job.NewBackup(Backup::CLUSTER, item);
  backup.mutable_images()->Assign(images.begin(), images.end());
  SWARM_ASSIGN_OR_RETURN(const Backup saved, repository.Save(backup, [&job](const Sink& sink) {
    return WriteState(job, sink);
  }));
  if (!failures.empty()) return failures.front();
  job.Report("Saved " + item.Describe(), &saved);
  return InstantOf(saved);
}

// Saves the state if a stack of `groups` has a release that the last saved state lacks. A recovery
// would otherwise run the former release on the later release's data. A failure is only a warning,
// because the volumes are saved.
Status SaveStateAfterRelease(Job& job, const Repository& repository,
                             const api::BackupSettings& settings, const History& history,
                             const std::vector<Items>& groups) {
  const History good = GoodBackups(history);
  const Backup* last = NewestOf(good, kStateName, "", true);
  const ViewPtr view = job.Read();
  const auto has_later_release = [&](const Item& item) {
    return LastReleaseMs(*view, item.copy.stack()) > (last != nullptr ? last->instant_ms() : 0);
  };
  if (groups.back().front().is_state() || std::ranges::none_of(groups, [&](const Items& group) {
        return std::ranges::any_of(group, has_later_release);
      }))
    return Status::Ok();
  const Item state = CoverageOf(*view, settings, job.Now()).back();
  const Result<WallTime> outcome = SaveState(job, repository, history, state);
  if (!outcome.ok()) {
    job.Warn("the cluster's state with the newest release was not saved" +
             (job.is_admin() ? ": " + outcome.status().message() : ""));
  }
  return job.Record({state}, &api::BackupStatus::mutable_saved, outcome);
}

Status SaveGroups(Job& job, const api::BackupSettings& settings, const std::vector<Items>& groups) {
  const Repository repository = job.Open(settings);
  // Open the repository first, so that no task is paused if it is unreachable.
  job.Begin("opening the repository");
  Result<History> history = repository.List();
  if (history.ok()) SWARM_RETURN_IF_ERROR(CheckIsWriter(job, settings, *history));
  const auto save = [&](Items group) -> Result<WallTime> {
    SWARM_RETURN_IF_ERROR(history.status());
    // Record all schedules of the group in each backup. Otherwise the frequent backups that one
    // volume's schedule causes would make another volume's older backups expire early.
    std::set<std::string> schedules;
    for (const Item& item : group) schedules.insert(item.schedules.begin(), item.schedules.end());
    for (Item& item : group) item.schedules = schedules;
    if (group.front().is_state()) return SaveState(job, repository, *history, group.front());
    return group.front().dumper ? SaveDump(job, repository, group)
                                : SaveVolumes(job, repository, &*history, group);
  };
  std::vector<Status> failures;
  for (const Items& group : groups) {
    const Result<WallTime> outcome = save(group);
    SWARM_RETURN_IF_ERROR(job.Record(group, &api::BackupStatus::mutable_saved, outcome));
    if (!outcome.ok())
      failures.push_back(outcome.status().WithContext(group.front().Describe() + " was not saved"));
    if (history.ok() && group.front().is_state())
      SWARM_RETURN_IF_ERROR(RemoveExpired(job, repository, settings, group.front()));
  }
  if (history.ok() && failures.size() < groups.size())
    SWARM_RETURN_IF_ERROR(SaveStateAfterRelease(job, repository, settings, *history, groups));
  return history.ok() ? CombineFailures(failures)
                      : history.status().WithContext("nothing was saved");
}

// Makes the nodes list their volumes, and finds out which mounted paths are single files.
Status RefreshVolumes(Job& job, const api::BackupSettings& settings) {
  api::ListLocalVolumesRequest list;
  list.set_refresh(true);
  SWARM_RETURN_IF_ERROR(job.Finish(*job.OpenStream(api::LocalVolumes::kListLocalVolumes, list)));
  for (const Item& item : CoverageOf(*job.Read(), settings, job.Now())) {
    if (!item.name().starts_with('/') || item.copy.node_id().empty() ||
        (item.copy.volume().has_probe() && !item.status.is_file()))
      continue;
    const auto probe = ProbeFolder(job, item.copy);
    if (!probe) continue;
    api::BackupStatus status = item.status;
    status.set_is_file(probe->state() == api::FolderProbe::NO_FOLDER);
    if (status.is_file() == item.status.is_file()) continue;
    SWARM_RETURN_IF_ERROR(
        job.Write([status, key = StatusKey(item.name(), item.copy.node_id())](Transaction& tx) {
          return kStatuses.Put(tx, key, status);
        }));
  }
  return Status::Ok();
}

template <class Predicate>
std::vector<Items> GroupsWith(const Items& items, Predicate predicate) {
  std::vector<Items> groups = GroupsOf(items);
  std::erase_if(groups, [&](const Items& group) { return std::ranges::none_of(group, predicate); });
  return groups;
}

}  // namespace

Result<std::vector<Items>> RequestedGroups(Job& job, const api::BackupSettings& settings,
                                           const api::BackupRequest& request) {
  const Items items = CoverageOf(*job.Read(), settings, job.Now());
  for (const Item& item : items) {
    if (!item.not_covered.empty() && MatchesRequest(item, request) &&
        (item.has_data || !request.name().empty()))
      job.Warn(item.Describe() + " is not covered: " + item.not_covered);
  }
  std::vector<Items> groups =
      GroupsWith(items, [&request](const Item& item) { return MatchesRequest(item, request); });
  if (!groups.empty()) return groups;
  return Status(
      Code::kNotFound,
      "backups cover no such volume\nhint: `swarmctl backup ls` lists the names and stacks");
}

Status RunBackup(Job& job, const api::BackupRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckNotOnStandby(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_RETURN_IF_ERROR(RefreshVolumes(job, settings));
  SWARM_ASSIGN_OR_RETURN(const auto groups, RequestedGroups(job, settings, request));
  // A user who backs up a volume by name accepts its present files, so clear the problems about an
  // emptied volume or a failed restore.
  for (const Items& group : request.name().empty() ? std::vector<Items>() : groups) {
    for (const Item& item : group) {
      if (item.name() != request.name()) continue;
      SWARM_RETURN_IF_ERROR(job.ChangeStatus(item, [](api::BackupStatus& status) {
        status.clear_last_full();
        status.clear_restored();
      }));
    }
  }
  return SaveGroups(job, settings, groups);
}

Status RunSchedule(Job& job) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_RETURN_IF_ERROR(RefreshVolumes(job, settings));
  const WallTime now = std::chrono::floor<std::chrono::milliseconds>(job.Now());
  const auto due = GroupsWith(CoverageOf(*job.Read(), settings, now),
                              [now](const Item& item) { return item.next_at <= now; });
  const Status saved = due.empty() ? Status() : SaveGroups(job, settings, due);
  const auto unverified =
      GroupsWith(CoverageOf(*job.Read(), settings, now), [now](const Item& item) {
        const api::BackupStatus::Attempts& verified = item.status.verified();
        const WallTime next = verified.has_failed_at()
                                  ? ToWallTime(verified.failed_at()) + kVerifyRetry
                                  : ToWallTime(verified.good_at()) + kVerifyInterval;
        return ToWallTime(item.status.saved().good_at()) >= now && next <= now;
      });
  const Status verified = unverified.empty() || settings.no_verify()
                              ? Status()
                              : VerifyGroups(job, settings, unverified);
  return saved.ok() ? verified : saved;
}

}  // namespace swarm::backup
