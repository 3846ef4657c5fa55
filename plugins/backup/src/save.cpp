#include "save.h"

#include <google/protobuf/util/delimited_message_util.h>
#include <algorithm>
#include <set>
#include <sstream>
#include "images.h"
#include "node_calls.h"
#include "swarm/times.h"
#include "verify.h"

#include "volumes/max_pause.h"

namespace swarm::backup {
namespace {

// Less than a week, so that it is due at the same night of the next one.
constexpr Duration kVerifyInterval = std::chrono::hours((7 * 24) - 12);
constexpr Duration kVerifyRetry = std::chrono::hours(12);
constexpr Duration kLongestDump = std::chrono::hours(2);

Backup BackupOf(Job& job, Backup::Kind kind, const Item& item) {
  Backup backup = job.NewBackup(kind, item.name());
  backup.set_stack(item.copy.stack());
  backup.set_node_id(item.copy.node_id());
  backup.set_hostname(item.copy.hostname());
  backup.set_only_copy(item.only_copy);
  backup.set_keep(item.keep.Text());
  backup.set_of_machine(item.is_of_machine());
  return backup;
}

Status WithSnapshotHint(const Status& error) {
  const std::string dump =
      "save the output of a dump command instead, with the service's label swarm.backup.dump";
  if (error.code() == Code::kResourceExhausted)
    return {error.code(), error.message() + "\nhint: make room, or " + dump};
  if (error.code() == Code::kOutOfRange)
    return {
        error.code(),
        error.message() + "\nhint: allow more with the label swarm.backup.max-pause, or " + dump};
  return error;
}

struct NodeSnapshot {
  std::string id;
  std::shared_ptr<ClientStream> call;
  std::uint32_t pause_ms = 0;
};

Result<NodeSnapshot> TakeSnapshot(Job& job, const Items& group) {
  NodeRequest request = RequestAbout(group.front().copy, NodeRequest::SNAPSHOT, job.NewId());
  std::set<std::chrono::milliseconds> limits;
  for (const Item& item : group) {
    if (&item != &group.front()) request.add_others()->set_name(item.name());
    for (const auto& [name, service] : item.writers)
      limits.insert(volumes::MaxPauseOf(service->spec().annotations()));
  }
  request.set_max_pause_ms(static_cast<std::uint32_t>(
      (limits.empty() ? volumes::MaxPauseOf({}) : *limits.begin()).count()));
  NodeSnapshot snapshot{request.snapshot_id(), OpenAtNode(job, request)};
  for (;;) {
    const auto response = job.Next<api::TaskStreamResponse>(*snapshot.call);
    if (!response.ok()) return WithSnapshotHint(response.status());
    if (!*response) return Status(Code::kAborted, "the snapshot has ended");
    if (std::istringstream((*response)->data()) >> snapshot.pause_ms) return snapshot;
  }
}

Result<WallTime> SaveVolumes(Job& job, const Repository& repository, const Items& group) {
  for (const Item& item : group) {
    if (item.copy.state() == api::LocalVolume::MISSING)
      return Status(Code::kFailedPrecondition, "the node no longer has " + item.name());
    if (item.copy.partly_restored())
      return Status(Code::kFailedPrecondition,
                    "the restore of " + item.name() + " was cut off; repeat it");
  }
  job.Begin("copying " + group.front().Describe(), 0, &group.front().copy.stack());
  auto snapshot = TakeSnapshot(job, group);
  // A task has started or ended at the wrong moment.
  for (int retries = 0; retries < 2 && snapshot.status().code() == Code::kAborted; ++retries) {
    SWARM_RETURN_IF_ERROR(job.Sleep(std::chrono::seconds(1)));
    snapshot = TakeSnapshot(job, group);
  }
  SWARM_RETURN_IF_ERROR(snapshot.status());
  const Backup first = job.NewBackup(Backup::VOLUME, "");
  History saved;
  for (const Item& item : group) {
    Backup backup = BackupOf(job, Backup::VOLUME, item);
    backup.set_instant_ms(first.instant_ms());
    backup.set_parts(static_cast<std::uint32_t>(group.size()));
    backup.set_pause_ms(snapshot->pause_ms);
    SWARM_RETURN_IF_ERROR(Checksum(job, item.copy, snapshot->id, &backup));
    const Source archive = [&](const Sink& sink) {
      job.Begin("saving " + item.Describe(), backup.file_bytes(), &item.copy.stack());
      return ReadOutput(
          job, *OpenAtNode(job, RequestAbout(item.copy, NodeRequest::EXPORT, snapshot->id)),
          [&](std::string_view data) {
            job.Advance(data.size());
            return sink(data);
          });
    };
    SWARM_ASSIGN_OR_RETURN(saved.emplace_back(), repository.Save(backup, archive));
  }
  for (std::size_t i = 0; i < group.size(); ++i)
    job.Report("Saved " + group[i].Describe(), &saved[i]);
  return InstantOf(first);
}

Result<WallTime> SaveDump(Job& job, const Repository& repository, const Items& group) {
  const Item& first = group.front();
  Backup backup = BackupOf(job, Backup::DUMP, first);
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
      status = {Code::kFailedPrecondition, "it has written nothing to standard output"};
    return status.WithContext("the command in swarm.backup.dump of " +
                              first.dumper->spec().annotations().name());
  };
  SWARM_ASSIGN_OR_RETURN(const Backup saved, repository.Save(backup, dump));
  job.Report("Saved a dump of " + first.Describe(), &saved);
  return InstantOf(saved);
}

Status WriteState(Job& job, const Sink& sink) {
  const auto stream =
      job.OpenStream("/swarmd.v1.Backups/CreateBackup", Payload::Of(api::CreateBackupRequest()));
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

// A state without one of its images is better than none, but does not count as good.
Result<WallTime> SaveState(Job& job, const Repository& repository, const History& history,
                           const Item& item) {
  std::vector<Status> failures;
  SWARM_ASSIGN_OR_RETURN(const auto images, SaveImages(job, repository, history, &failures));
  job.Begin("saving " + item.Describe());
  Backup backup = BackupOf(job, Backup::CLUSTER, item);
  backup.mutable_images()->Assign(images.begin(), images.end());
  SWARM_ASSIGN_OR_RETURN(const Backup saved, repository.Save(backup, [&job](const Sink& sink) {
    return WriteState(job, sink);
  }));
  if (!failures.empty()) return failures.front();
  job.Report("Saved " + item.Describe(), &saved);
  return InstantOf(saved);
}

Status RemoveExpired(Job& job, const Repository& repository, const api::BackupSettings& settings,
                     const Item& state) {
  const std::unique_lock no_reader(job.shared().reading, std::try_to_lock);

  job.Begin("removing old backups");
  const auto remove = [&]() -> Result<WallTime> {
    if (!no_reader)
      return Status(Code::kAborted,
                    "a restore or an export was under way; `swarmctl backup run` tries again");
    SWARM_ASSIGN_OR_RETURN(History all, repository.List());
    std::erase_if(all, [&job](const Backup& backup) {
      return backup.cluster_id() != job.shared().cluster_id;
    });
    SWARM_RETURN_IF_ERROR(repository.Forget(Expired(all, ZoneOf(settings))));
    SWARM_RETURN_IF_ERROR(repository.Prune());
    return job.Now();
  };
  const Result<WallTime> outcome = remove();
  if (!outcome.ok()) job.Warn("old backups were not removed: " + outcome.status().message());
  SWARM_RETURN_IF_ERROR(job.Record({state}, &api::BackupStatus::mutable_pruned, outcome));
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

Status SaveGroups(Job& job, const api::BackupSettings& settings, const std::vector<Items>& groups) {
  const Repository repository = job.Open(settings.repository());
  // No task is paused for a repository that does not answer.
  job.Begin("opening the repository");
  const Result<History> history = repository.List();
  const auto save = [&](const Items& group) -> Result<WallTime> {
    SWARM_RETURN_IF_ERROR(history.status());
    if (group.front().is_state()) return SaveState(job, repository, *history, group.front());
    return group.front().dumper ? SaveDump(job, repository, group)
                                : SaveVolumes(job, repository, group);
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
  return history.ok() ? Combined(failures) : history.status().WithContext("nothing was saved");
}

// Has the nodes list their volumes, and finds out which paths of projects are files.
Status Refresh(Job& job, const api::BackupSettings& settings) {
  api::ListLocalVolumesRequest list;
  list.set_refresh(true);
  SWARM_RETURN_IF_ERROR(
      job.Finish(*job.OpenStream("/swarmd.v1.LocalVolumes/ListLocalVolumes", Payload::Of(list))));
  for (const Item& item : CoverageOf(*job.Read(), settings, job.Now())) {
    if (!item.name().starts_with('/') || (item.copy.volume().has_probe() && !item.status.is_file()))
      continue;
    NodeRequest probe = RequestAbout(item.copy, NodeRequest::PROBE);
    probe.add_folders(item.name());
    const auto answer =
        job.Next<api::TaskStreamResponse>(*OpenAtNode(job, probe), std::chrono::seconds(5));
    if (!answer.ok() || !*answer || (*answer)->volume().volumes().empty()) continue;
    api::BackupStatus status = item.status;
    status.set_is_file((*answer)->volume().volumes(0).probe().state() ==
                       api::FolderProbe::NO_FOLDER);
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
    if (!item.not_covered.empty() && IsMeant(item, request))
      job.Warn(item.Describe() + " is not covered: " + item.not_covered);
  }
  std::vector<Items> groups =
      GroupsWith(items, [&request](const Item& item) { return IsMeant(item, request); });
  if (!groups.empty()) return groups;
  return Status(
      Code::kNotFound,
      "backups cover no such volume\nhint: `swarmctl backup ls` lists the names and stacks");
}

Status RunBackup(Job& job, const api::BackupRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckNotOnStandby(*job.Read()));
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_RETURN_IF_ERROR(Refresh(job, settings));
  SWARM_ASSIGN_OR_RETURN(const auto groups, RequestedGroups(job, settings, request));
  return SaveGroups(job, settings, groups);
}

Status RunSchedule(Job& job) {
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*job.Read()));
  SWARM_RETURN_IF_ERROR(Refresh(job, settings));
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
  const Status verified = unverified.empty() ? Status() : VerifyGroups(job, settings, unverified);
  return saved.ok() ? verified : saved;
}

}  // namespace swarm::backup
