// The node lists the files while the writers are paused, and copies the files that have changed
// since the last backup. restic reads only those copies, through the helper swarm-backup. If there
// is no last backup, or the node lacks the space for the changes, a "draft" is saved first. That is
// a backup without a pause, which may be inconsistent but leaves few changes for the real backup to
// copy.
#include "save_volumes.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/shell_word.h"
#include "model/service.h"
#include "node_calls.h"
#include "volumes/file_operation.h"

namespace swarm::backup {
namespace {

// Up to this size, copying the volume costs less than a draft.
constexpr std::uint64_t kSmallVolumeBytes = std::uint64_t{16} << 20;
// restic opens each file by its whole path, which may have 4,096 bytes.
constexpr std::size_t kLongestPath = 3500;
constexpr int kMaxAttempts = 3;

struct NodeSnapshot {
  std::string id;
  std::shared_ptr<ClientStream> call;
  api::VolumeReport report;
};

Status WithSnapshotHint(const Status& error) {
  const std::string dump =
      "save the output of a dump command instead, with the service's label swarm.backup.dump";
  if (error.code() == Code::kResourceExhausted)
    return {error.code(), error.message() + "\nhint: free some disk space, or " + dump};
  if (error.code() == Code::kOutOfRange)
    return {
        error.code(),
        error.message() + "\nhint: allow more with the label swarm.backup.max-pause, or " + dump};
  return error;
}

Result<NodeSnapshot> TakeSnapshot(Job& job, NodeRequest request) {
  request.set_snapshot_id(job.NewId());
  const auto call = OpenAtNode(job, request);
  std::optional<api::VolumeReport> report;
  for (std::string output; !report; report = volumes::ReportIn(request.action(), output)) {
    const auto response = job.Next<api::TaskStreamResponse>(*call);
    if (!response.ok()) return WithSnapshotHint(response.status());
    if (!*response || output.size() > 1'000'000)
      return Status(Code::kAborted, "the snapshot has ended");
    output += (*response)->data();
  }
  if (report->volumes_size() != request.changed_since_size())
    return Status(Code::kDataLoss, "the node's report of its snapshot cannot be read");
  return NodeSnapshot{request.snapshot_id(), call, *std::move(report)};
}

class VolumeSaver {
 public:
  // kArchive is one tar archive, for a leader without FUSE and for paths that restic cannot open.
  enum class Form : std::uint8_t { kDraft, kFiles, kArchive };

  VolumeSaver(Job& job, const Repository& repository, History* history, const Items& group)
      : job_(job), repository_(repository), history_(*history), group_(group) {}

  Result<History> Run() {
    bool needs_draft = std::ranges::any_of(group_, [this](const Item& item) {
      const api::NodeVolume& volume = item.copy.volume();
      return ParentOf(item) == nullptr &&
             !(volume.has_size() && volume.size().disk_bytes() < kSmallVolumeBytes);
    });
    Form form = Form::kFiles;
    for (int attempts = 1;;) {
      const bool drafts = needs_draft && form == Form::kFiles;
      Result<History> saved = drafts ? Save(Form::kDraft) : History();
      if (saved.ok()) saved = Save(form);
      const Status& error = saved.status();
      if (error.cause() == Cause::kNeedsArchive && form == Form::kFiles) {
        job_.Warn(group_.front().Describe() + " is copied and sent in full: " + error.message());
        form = Form::kArchive;
        continue;
      }
      // A task has started or ended at the wrong moment, or has changed a file that was not copied.
      const bool hit_race = error.code() == Code::kAborted && error.cause() != Cause::kLocked;
      const bool lacked_room =
          error.code() == Code::kResourceExhausted && form == Form::kFiles && !drafts;
      if ((!hit_race && !lacked_room) || ++attempts > kMaxAttempts) return saved;
      SWARM_RETURN_IF_ERROR(job_.Sleep(std::chrono::seconds(1)));
      needs_draft = true;
    }
  }

 private:
  // Returns the backup with which restic compares the files, or null. It must be from the same
  // node, because inodes and clocks differ between nodes.
  const Backup* ParentOf(const Item& item) const {
    const auto found = std::find_if(history_.rbegin(), history_.rend(), [&item](const Backup& one) {
      return one.by_file() && one.node_id() == item.copy.node_id() &&
             (one.name() == item.name() || one.draft_of() == item.name());
    });
    return found == history_.rend() ? nullptr : &*found;
  }

  NodeRequest RequestFor(Form form) const {
    NodeRequest request = RequestAbout(
        group_.front().copy, form == Form::kArchive ? NodeRequest::SNAPSHOT : NodeRequest::INDEX);
    std::set<std::chrono::milliseconds> limits;
    for (const Item& item : group_) {
      if (&item != &group_.front()) request.add_others()->set_name(item.name());
      const Backup* parent = ParentOf(item);
      if (form != Form::kArchive)
        request.add_changed_since(parent != nullptr ? parent->changed_since() : 0);
      for (const auto& [name, service] : item.writers)
        limits.insert(model::Of(*service).max_pause());
    }
    const auto limit = limits.empty() ? model::Of(pb::ServiceSpec()).max_pause() : *limits.begin();
    if (form != Form::kDraft) request.set_max_pause_ms(static_cast<std::uint32_t>(limit.count()));
    return request;
  }

  Result<History> Save(Form form) {
    job_.Begin((form == Form::kDraft ? "listing " : "copying ") + group_.front().Describe(), 0,
               &group_.front().copy.stack());
    SWARM_ASSIGN_OR_RETURN(const NodeSnapshot snapshot, TakeSnapshot(job_, RequestFor(form)));
    const api::VolumeReport& report = snapshot.report;
    for (const auto& volume : report.volumes()) {
      if (volume.longest_path() <= kLongestPath) continue;
      return Status(Code::kFailedPrecondition, "it has a path that is too long for restic",
                    Cause::kNeedsArchive);
    }
    const std::int64_t instant = job_.NewBackup(Backup::VOLUME, "").instant_ms();
    History saved;
    for (const Item& item : group_) {
      Backup backup = job_.NewBackup(Backup::VOLUME, item);
      backup.set_instant_ms(instant);
      backup.set_parts(static_cast<std::uint32_t>(group_.size()));
      backup.set_pause_ms(report.pause_ms());
      if (form != Form::kArchive) {
        const auto& summary = report.volumes(static_cast<int>(saved.size()));
        TakeSummary(summary, &backup);
        backup.set_staged_bytes(summary.staged_bytes());
        backup.set_changed_since(report.changed_since());
      }
      // Move the volume's name to `draft_of`, so that a user who searches for that name with restic
      // finds no draft.
      if (form == Form::kDraft) {
        backup.set_kind(Backup::DRAFT);
        std::swap(*backup.mutable_name(), *backup.mutable_draft_of());
      }
      SWARM_ASSIGN_OR_RETURN(saved.emplace_back(),
                             Send(item, snapshot.id, std::move(backup), form));
      history_.push_back(saved.back());
    }
    return saved;
  }

  Result<Backup> Send(const Item& item, const std::string& snapshot_id, Backup backup, Form form) {
    if (form == Form::kArchive)
      SWARM_RETURN_IF_ERROR(Checksum(job_, item.copy, snapshot_id, &backup));
    const Backup* parent = form == Form::kArchive ? nullptr : ParentOf(item);
    job_.Begin("saving " + item.Describe(), parent == nullptr ? backup.file_bytes() : 0,
               &item.copy.stack());
    std::uint64_t& sent = sent_bytes_[item.name()];
    const auto read = [&](const std::string& blocks, const Sink& sink) {
      NodeRequest request = RequestAbout(
          item.copy, form == Form::kArchive ? NodeRequest::EXPORT : NodeRequest::READ, snapshot_id);
      request.set_blocks(blocks);
      return ReadOutput(job_, *OpenAtNode(job_, request), [&](std::string_view data) {
        sent += data.size();
        job_.Advance(data.size());
        return sink(data);
      });
    };
    const Source whole = [&read](const Sink& sink) { return read("", sink); };
    const std::uint64_t staged =
        form == Form::kArchive ? backup.disk_bytes() : backup.staged_bytes();
    backup.clear_staged_bytes();
    SWARM_ASSIGN_OR_RETURN(Backup saved,
                           form == Form::kArchive
                               ? repository_.Save(backup, whole)
                               : repository_.SaveFiles(backup, parent, {whole, read}));
    saved.set_added_bytes(added_bytes_[item.name()] += saved.added_bytes());
    saved.set_sent_bytes(sent);
    saved.set_staged_bytes(staged);
    return saved;
  }

  Job& job_;
  const Repository& repository_;
  History& history_;
  const Items& group_;
  // By volume name. The counts include the drafts.
  std::map<std::string, std::uint64_t> sent_bytes_;
  std::map<std::string, std::uint64_t> added_bytes_;
};

// Sets or clears `last_full` in the item's status, which names the last backup with files of a
// volume that is empty now. A volume that has become empty stays a problem until it has files
// again, or the user accepts it.
Status NoteEmptiness(Job& job, const Item& item, const Backup& saved, const Backup* before) {
  const bool was_full = before != nullptr && before->file_bytes() > 0;
  if (saved.file_bytes() > 0 ? !item.status.has_last_full() : !was_full) return Status::Ok();
  if (saved.file_bytes() > 0)
    return job.ChangeStatus(item, [](api::BackupStatus& status) { status.clear_last_full(); });
  job.Warn(item.Describe() + " has become empty; its last backup with files is " + before->id());
  return job.ChangeStatus(item, [full = *before](api::BackupStatus& status) {
    status.mutable_last_full()->set_id(full.id());
    *status.mutable_last_full()->mutable_time() = full.time();
  });
}

// Fails if the copy or its node is gone. If no replica waits for the copy, no other problem tells
// the user how to end the failures, so the error does.
Status CheckStillExists(const Reader& store, const Item& item) {
  const bool has_node = store.Get<pb::Node>(item.copy.node_id()) != nullptr;
  if (has_node && item.copy.state() != api::LocalVolume::MISSING) return Status::Ok();
  std::string text = has_node ? "the node no longer has " + item.name() : "the node was removed";
  if (!item.IsClaimed() || item.users.empty()) {
    text += "\nhint: if this copy is no longer needed, run `swarmctl volume forget " +
            base::ShellWord(item.name()) + " --node " + item.copy.node_id() + "`";
  }
  return {Code::kFailedPrecondition, text};
}

}  // namespace

Result<WallTime> SaveVolumes(Job& job, const Repository& repository, History* history,
                             const Items& group) {
  for (const Item& item : group) {
    SWARM_RETURN_IF_ERROR(CheckStillExists(*job.Read(), item));
    if (item.copy.partly_restored())
      return Status(Code::kFailedPrecondition,
                    "the restore of " + item.name() + " was interrupted; repeat it");
  }
  const auto earlier = std::ssize(*history);
  SWARM_ASSIGN_OR_RETURN(const History saved, VolumeSaver(job, repository, history, group).Run());
  for (std::size_t i = 0; i < group.size(); ++i) {
    const Item& item = group[i];
    job.Report("Saved " + item.Describe(), &saved[i]);
    const History before = saved[i].file_bytes() > 0
                               ? History()
                               : GoodBackups({history->begin(), history->begin() + earlier});
    SWARM_RETURN_IF_ERROR(NoteEmptiness(
        job, item, saved[i], NewestOf(before, item.name(), item.copy.node_id(), item.only_copy)));
  }
  return InstantOf(saved.front());
}

Status ChecksumByFile(Job& job, const api::LocalVolume& copy, Backup* out) {
  NodeRequest request = RequestAbout(copy, NodeRequest::INDEX);
  request.add_changed_since(0);
  SWARM_ASSIGN_OR_RETURN(const NodeSnapshot snapshot, TakeSnapshot(job, std::move(request)));
  TakeSummary(snapshot.report.volumes(0), out);
  return Status::Ok();
}

}  // namespace swarm::backup
