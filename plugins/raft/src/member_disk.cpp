#include "member_disk.h"

#include <algorithm>
#include <iterator>

#include "consensus/log_range.h"
#include "consensus/snapshot_cost.h"
#include "swarm/bind.h"

namespace swarm::raft {
namespace {

using std::chrono::milliseconds;

// The log file is preallocated with zeros. They are written in small pieces with pauses, so that
// commits are hardly delayed.
constexpr std::uint64_t kZeroBytes = 1 << 20;
constexpr Duration kZeroPause = milliseconds(20);
constexpr Duration kFullPause = milliseconds(250);
constexpr Duration kSnapshotPause = std::chrono::seconds(1);
// The most bytes of entries that a member keeps in memory while it is alone in its group.
constexpr std::uint64_t kSoleMemberMemoryBytes = 4 << 20;
// A snapshot is due once the entries total this size, however few they are.
constexpr std::uint64_t kSnapshotAfterBytes = 128 << 20;

bool NeedsDisk(const Ready& batch) { return batch.must_sync || batch.snapshot != nullptr; }

std::vector<Entry> ToCore(std::vector<wal::Entry> found) {
  std::vector<Entry> entries;
  entries.reserve(found.size());
  for (wal::Entry& entry : found) {
    entries.push_back({entry.term, entry.index, static_cast<EntryType>(entry.type),
                       entry.data.empty() ? nullptr : MakePayload(std::move(entry.data))});
  }
  return entries;
}

wal::SnapshotMark MarkOf(const Snapshot& snapshot) {
  return {snapshot.position.index, snapshot.position.term};
}

// Returns a snapshot without its data. The data stays on disk, so that memory holds the store only
// once.
SnapshotRef MakeReference(const wal::SnapshotMark& mark, const std::vector<RaftId>& voters) {
  return std::make_shared<const Snapshot>(
      Snapshot{{mark.index, mark.term}, {.voters = voters}, nullptr});
}

std::vector<CommittedEntry> ChangesIn(const std::vector<Entry>& entries) {
  std::vector<CommittedEntry> changes;
  for (const Entry& entry : entries) {
    if (entry.type != EntryType::kNormal || !entry.data || !consensus::HasActions(*entry.data))
      continue;
    changes.push_back({entry.index, {}, {}, *entry.data});
  }
  return changes;
}

}  // namespace

MemberDisk::MemberDisk(Runtime& runtime, consensus::Options options, Logger log,
                       std::shared_ptr<Loop> loop, Owner& owner, Metrics& metrics,
                       conditions::Registry* registry)
    : runtime_(runtime),
      options_(std::move(options)),
      log_(std::move(log)),
      loop_(std::move(loop)),
      owner_(owner),
      write_times_(
          metrics.GetHistogram({"swarm_raft_log_write_seconds",
                                "Time to write what was added to the log, with the disk's sync"})),
      snapshot_times_(metrics.GetHistogram(
          {"swarm_raft_snapshot_latency_seconds", "Time to write a snapshot of the store"})),
      watch_(runtime.clock(), *loop_, log_, options_.storage.directory, registry),
      key_(options_.storage.pending_key.empty() ? options_.storage.key
                                                : options_.storage.pending_key),
      read_options_(options_.storage),
      rules_(options_.RulesIn({})),
      disk_(runtime.NewLoop("raft-disk", LoopKind::kBlocking)),
      background_(runtime.NewLoop("raft-files", LoopKind::kBlocking)) {}

void MemberDisk::Open(ReplicatedState& state, Opened done) {
  state_ = &state;
  RunOn(*disk_, &MemberDisk::OpenFolder, std::move(done));
}

void MemberDisk::OpenFolder(Opened done) {
  Result<consensus::OpenedMember> opened = consensus::OpenMember(runtime_, options_, log_);
  // Force a new group even if the member is alone, because the folder may be an old copy whose
  // group has grown since. The exception is a founder (a node that creates its cluster) that is
  // alone, because a node with the root CA's key in a file counts as a founder at every start.
  if (opened.ok() && options_.force_new_cluster && (!options_.founder || !opened->alone()))
    opened = consensus::ForceNewGroup(runtime_, options_, *std::move(opened), log_);
  if (opened.ok()) {
    wal_ = std::move(opened->storage.log);
    snapshots_ = std::move(opened->storage.snapshots);
    ScheduleZeros();
  }
  RunOn(*loop_, &MemberDisk::OnFolderOpened, std::move(opened), std::move(done));
}

void MemberDisk::OnFolderOpened(Result<consensus::OpenedMember> opened, Opened done) {
  if (!opened.ok()) return done(std::move(opened));
  wal::Storage& found = opened->storage;
  log_.Info("Opened the log", {{"snapshot", std::to_string(opened->base().value())},
                               {"entries", std::to_string(found.contents.entries.size())},
                               {"term", std::to_string(opened->term.value())}});
  if (found.needs_old_key) rotation_.Begin(opened->last, opened->base());
  groups_[Index()] = {};
  if (found.snapshot)
    ResetToSnapshot(found.snapshot->mark, found.snapshot->voters, found.snapshot->data);
  KeepInMemory(ToCore(std::exchange(found.contents.entries, {})));
  done(std::move(opened));
}

void MemberDisk::ResetToSnapshot(const wal::SnapshotMark& mark, const std::vector<RaftId>& voters,
                                 std::string_view data) {
  // SplitSnapshot has already succeeded on this data, so it cannot fail here.
  groups_ = {{mark.index, {mark.term, consensus::SplitSnapshot(data, voters)->membership}}};
  snapshot_index_ = applied_ = mark.index;
  snapshot_bytes_ = data.size();
  bytes_since_snapshot_ = 0;
  entries_.Reset(MakeReference(mark, VotersOf(groups_.begin()->second.members)));
  held_bytes_ = 0;
}

void MemberDisk::KeepInMemory(const std::vector<Entry>& entries) {
  entries_.Append(entries);
  for (const Entry& entry : entries) held_bytes_ += PayloadBytes(entry);
}

void MemberDisk::Stop(const HardState& last) {
  stopping_ = true;
  disk_->Stop();
  background_->Stop();
  watch_.Stop();
  retry_.reset();
  snapshot_retry_.reset();
  zeros_timer_.reset();
  rotated_ = nullptr;
  if (wal_ == nullptr) return;
  if (!writing_ && queue_.empty()) {
    static_cast<void>(wal_->Append({last.term, last.vote, last.commit}, {}, false));
  }
  wal_->Close();
  wal_.reset();
}

bool MemberDisk::IsWritten(const Ready& batch) const {
  const std::lock_guard lock(mutex_);
  return unreported_ == 0 && queue_.empty() && !NeedsDisk(batch);
}

void MemberDisk::Add(Ready batch) {
  const bool empty = !NeedsDisk(batch) && batch.messages_after_write.empty() && batch.mark.empty();
  if (empty) return;
  const std::lock_guard lock(mutex_);
  // Of consecutive batches with nothing to write or to send afterwards, keep only the latest. Each
  // heartbeat brings such a batch, and they must not pile up behind a hung write.
  if (!NeedsDisk(batch) && batch.messages_after_write.empty() && !queue_.empty() &&
      !NeedsDisk(queue_.back()) && queue_.back().messages_after_write.empty())
    queue_.pop_back();
  queue_.push_back(std::move(batch));
}

void MemberDisk::WriteNext() {
  if (full()) return;
  std::unique_lock lock(mutex_);
  if (queue_.empty()) return;
  writing_ ? lock.unlock() : BeginWrite(std::move(lock));
  watch_.Wake();
}

void MemberDisk::BeginWrite(std::unique_lock<std::mutex> lock) {
  writing_ = true;
  ++unreported_;
  std::vector<Ready> batches;
  batches.push_back(std::move(queue_.front()));
  queue_.pop_front();
  lock.unlock();  // the disk's thread needs the lock as soon as it wakes
  const bool installs = batches.front().snapshot != nullptr;
  // DiskWatch does not time the installation of a snapshot, which may take long on any disk.
  if (!installs) watch_.BeginWrite();
  RunOn(*disk_, installs ? &MemberDisk::MarkInstalled : &MemberDisk::WriteLog, std::move(batches));
}

// Moves the queued batches, up to the next snapshot, to the end of `batches`. This is called just
// before the write, so that batches added while the disk's thread woke up share the sync.
void MemberDisk::TakeFollowing(std::vector<Ready>& batches) {
  // A snapshot from the leader replaces everything, so it is written alone.
  if (batches.front().snapshot != nullptr) return;
  const std::lock_guard lock(mutex_);
  for (; !queue_.empty() && queue_.front().snapshot == nullptr; queue_.pop_front()) {
    batches.push_back(std::move(queue_.front()));
  }
}

// Installs a snapshot in three steps: the mark in the log, the file, and the log's state. The
// snapshot counts only after the last step.
void MemberDisk::MarkInstalled(std::vector<Ready> batches) {
  const Snapshot& snapshot = *batches.front().snapshot;
  const Status marked = wal_->MarkSnapshot(MarkOf(snapshot), snapshot.conf_state.voters);
  if (!marked.ok()) return OnWriteFailed(std::move(batches), marked);
  RunOn(*background_, &MemberDisk::SaveInstalled, std::move(batches));
}

void MemberDisk::SaveInstalled(std::vector<Ready> batches) {
  const Snapshot& snapshot = *batches.front().snapshot;
  const Status saved =
      snapshots_->Save({MarkOf(snapshot), snapshot.conf_state.voters, *snapshot.data, {}},
                       [this] { return stopping_.load(); });
  if (!saved.ok()) return OnWriteFailed(std::move(batches), saved);
  RunOn(*disk_, &MemberDisk::WriteLog, std::move(batches));
}

void MemberDisk::WriteLog(std::vector<Ready> batches) {
  ScheduleZeros();
  TakeFollowing(batches);
  const SteadyTime begun = runtime_.clock().SteadyNow();
  const Status written = AppendToLog(batches);
  watch_.EndWrite();
  write_times_->Observe(runtime_.clock().SteadyNow() - begun);
  if (!written.ok()) return OnWriteFailed(std::move(batches), written);
  if (const SnapshotRef& installed = batches.front().snapshot) {
    wal_->ReleaseTo(installed->position.index);
  }
  RunOn(*loop_, &MemberDisk::OnLogWritten, std::move(batches));
  // Write newly queued batches at once, because the owner's loop may need a while to wake.
  std::unique_lock lock(mutex_);
  writing_ = false;
  if (std::any_of(queue_.begin(), queue_.end(), NeedsDisk)) BeginWrite(std::move(lock));
}

Status MemberDisk::AppendToLog(const std::vector<Ready>& batches) {
  std::vector<wal::EntryView> entries;
  bool sync = false;
  for (const Ready& batch : batches) {
    sync = sync || NeedsDisk(batch);
    for (const Entry& entry : batch.entries) {
      entries.push_back({entry.term,
                         entry.index,
                         static_cast<wal::EntryType>(entry.type),
                         entry.data ? std::string_view(*entry.data) : std::string_view(),
                         {}});
    }
  }
  // The newest state replaces the earlier ones.
  const HardState& state = batches.back().hard_state;
  return wal_->Append({state.term, state.vote, state.commit}, entries, sync);
}

void MemberDisk::ScheduleZeros() {
  if (zeros_timer_ != nullptr || !wal_->WantsPreparation()) return;
  zeros_timer_ = disk_->After(kZeroPause, [this] {
    zeros_timer_.reset();
    wal_->Prepare(kZeroBytes);
    ScheduleZeros();
  });
}

void MemberDisk::OnWriteFailed(std::vector<Ready> batches, const Status& why) {
  if (why.code() == Code::kCancelled) return;
  if (why.code() != Code::kResourceExhausted) return ReportBroken(why);
  RunOn(*loop_, &MemberDisk::OnFull, std::move(batches), why);
}

void MemberDisk::ReportBroken(const Status& why) {
  owner_.OnDiskBroken(Status(
      why.code(), "the log cannot be written and its contents may be incomplete: " + why.message() +
                      "\ncheck the disk, then start this manager again"));
}

// Puts `batches` back into the queue, and schedules a retry. A write to a full disk leaves the log
// unchanged, so the log holds nothing of `batches`.
void MemberDisk::OnFull(std::vector<Ready> batches, const Status& why) {
  log_.Warn("Cannot write the log; changes are refused", {{"error", why.message()}});
  {
    const std::lock_guard lock(mutex_);
    writing_ = false;
    --unreported_;
    queue_.insert(queue_.begin(), std::make_move_iterator(batches.begin()),
                  std::make_move_iterator(batches.end()));
  }
  retry_ = loop_->After(kFullPause, [this] {
    retry_.reset();
    owner_.OnWritten({});
  });
  owner_.OnDiskFull(why);
}

void MemberDisk::DropUnwritten() {
  {
    const std::lock_guard lock(mutex_);
    queue_.clear();
  }
  retry_.reset();
}

void MemberDisk::OnLogWritten(std::vector<Ready> batches) {
  {
    const std::lock_guard lock(mutex_);
    --unreported_;
    // Batches that need no write have only waited for the earlier ones.
    for (; unreported_ == 0 && !queue_.empty() && !NeedsDisk(queue_.front()); queue_.pop_front()) {
      batches.push_back(std::move(queue_.front()));
    }
  }
  if (const SnapshotRef& installed = batches.front().snapshot) {
    ResetToSnapshot(MarkOf(*installed), installed->conf_state.voters, *installed->data);
  }
  for (const Ready& batch : batches) KeepInMemory(batch.entries);
  owner_.OnWritten(std::move(batches));
}

void MemberDisk::Applied(const Entry& entry, const consensus::Membership& group) {
  applied_ = entry.index;
  bytes_since_snapshot_ += PayloadBytes(entry);
  if (IsConfChange(entry) || groups_.rbegin()->second.term != entry.term) {
    groups_[entry.index] = {entry.term, group};
  }
}

void MemberDisk::TidyUp(bool alone) {
  alone_ = alone;
  TrimEntriesInMemory();
  SnapshotIfDue();
}

// Drops old entries from memory if this member is alone. In a larger group they stay, for members
// that lag behind.
void MemberDisk::TrimEntriesInMemory() {
  if (!alone_ || held_bytes_ <= kSoleMemberMemoryBytes) return;
  std::vector<Entry> entries;
  entries_.Read(entries_.FirstIndex(), applied_ + 1, kUnlimited, entries);
  held_bytes_ = 0;
  while (!entries.empty() && held_bytes_ <= kSoleMemberMemoryBytes / 2) {
    held_bytes_ += PayloadBytes(entries.back());
    entries.pop_back();
  }
  if (entries.empty()) return;
  const Index last = entries.back().index;
  entries_.Compact(last);
  // The snapshot is unusable once the entries that follow it have left memory.
  if (const SnapshotRef snapshot = entries_.LatestSnapshot();
      snapshot != nullptr && snapshot->position.index < last) {
    entries_.SetSnapshot(nullptr);
  }
}

// Returns whether the group has grown, and its new members need entries that are neither in memory
// nor in a snapshot that lists them.
bool MemberDisk::NewMembersNeedSnapshot() const {
  if (alone_ || entries_.FirstIndex() <= Index(1)) return false;
  const SnapshotRef snapshot = entries_.LatestSnapshot();
  if (snapshot == nullptr) return true;
  const auto listed = [&](std::uint64_t id) { return snapshot->conf_state.Lists(RaftId(id)); };
  return applied_ > snapshot_index_ &&
         !std::ranges::all_of(groups_.rbegin()->second.members.voters, listed);
}

void MemberDisk::SnapshotIfDue() {
  if (snapshotting_ || stopping_ || (applied_ < next_snapshot_try_ && !NewMembersNeedSnapshot()))
    return;
  const bool long_log =
      bytes_since_snapshot_ >= kSnapshotAfterBytes || applied_ - snapshot_index_ >= rules_.interval;
  const bool due = rules_.interval > 0 && long_log &&
                   consensus::IsWorthASnapshot(bytes_since_snapshot_, snapshot_bytes_);
  if (!due && !NewMembersNeedSnapshot() && !rotation_.NeedsSnapshot(applied_)) return;
  snapshotting_ = true;
  // The store may answer after this object is gone.
  const std::weak_ptr<Loop> loop = loop_;
  state_->Capture(
      Bind(loop, loop, [this](Result<StoreImage> image) { OnCaptured(std::move(image)); }));
}

void MemberDisk::OnCaptured(Result<StoreImage> image) {
  if (!image.ok()) return OnSnapshotFailed(image.status());
  if (image->index <= snapshot_index_) {
    return OnSnapshotFailed(Status(Code::kInternal, "the store's copy is older than the last one"));
  }
  const GroupState& group = std::prev(groups_.upper_bound(image->index))->second;
  OwnSnapshot snapshot;
  snapshot.mark = {image->index, group.term};
  snapshot.voters = VotersOf(group.members);
  snapshot.head = consensus::SnapshotHead(group.members, image->data.size());
  bytes_since_snapshot_ = 0;
  snapshot_bytes_ = image->data.size();
  snapshot.keep = rotation_.NeedsSnapshot(image->index) ? 0 : rules_.keep_old;
  RunOn(*disk_, &MemberDisk::MarkSnapshot, std::move(snapshot), std::move(image->data));
}

void MemberDisk::MarkSnapshot(OwnSnapshot snapshot, std::string store) {
  const Status marked = wal_->MarkSnapshot(snapshot.mark, snapshot.voters);
  if (marked.ok()) {
    return RunOn(*background_, &MemberDisk::SaveSnapshot, std::move(snapshot), std::move(store));
  }
  if (marked.code() != Code::kResourceExhausted) ReportBroken(marked);
  RunOn(*loop_, &MemberDisk::OnSnapshotFailed, marked);
}

void MemberDisk::SaveSnapshot(OwnSnapshot snapshot, std::string store) {
  snapshot.key = snapshot_key_;
  const SteadyTime begun = runtime_.clock().SteadyNow();
  store.insert(0, snapshot.head);
  const Status saved = snapshots_->SaveInPlace({snapshot.mark, snapshot.voters, std::move(store)},
                                               [this] { return stopping_.load(); });
  if (!saved.ok()) return RunOn(*loop_, &MemberDisk::OnSnapshotFailed, saved);
  snapshot_times_->Observe(runtime_.clock().SteadyNow() - begun);
  RunOn(*disk_, &MemberDisk::ReleaseLog, std::move(snapshot));
}

void MemberDisk::ReleaseLog(OwnSnapshot snapshot) {
  wal_->ReleaseTo(snapshot.mark.index);
  RunOn(*background_, &MemberDisk::CollectGarbage, std::move(snapshot));
}

void MemberDisk::CollectGarbage(const OwnSnapshot& snapshot) {
  const Status cleaned = wal::CollectGarbage(runtime_.files(), options_.storage, *snapshots_,
                                             snapshot.mark, snapshot.keep, snapshot.mark.index);
  if (!cleaned.ok()) log_.Warn("Cannot remove old log files", {{"error", cleaned.message()}});
  RunOn(*loop_, &MemberDisk::OnSnapshotSaved, snapshot);
}

void MemberDisk::OnSnapshotSaved(const OwnSnapshot& snapshot) {
  const Index index = snapshot.mark.index;
  snapshotting_ = false;
  unsaved_snapshot_.reset();
  // A snapshot from the leader may have come in between.
  if (index > snapshot_index_) {
    snapshot_index_ = index;
    // Offer the snapshot only if the entries that follow it are still in memory.
    if (index + 1 >= entries_.FirstIndex()) {
      entries_.SetSnapshot(MakeReference(snapshot.mark, snapshot.voters));
    }
    const std::uint64_t kept = rules_.entries_for_slow_followers;
    if (index.value() > kept) entries_.Compact(index - kept);
    groups_.erase(groups_.begin(), std::prev(groups_.upper_bound(index)));
  }
  log_.Debug("Saved a snapshot", {{"index", std::to_string(index.value())}});
  if (rotation_.OnSnapshot(index, snapshot.key)) {
    log_.Info("The log is now encrypted only with the new key");
    if (rotated_) std::exchange(rotated_, nullptr)(Status::Ok());
  }
  SnapshotIfDue();
}

void MemberDisk::OnSnapshotFailed(const Status& why) {
  if (NewMembersNeedSnapshot()) {
    // New members cannot catch up without the snapshot, and until they do, commits may be blocked.
    // So retry on a timer instead of waiting for further entries.
    snapshot_retry_ = loop_->After(kSnapshotPause, [this] {
      snapshotting_ = false;
      next_snapshot_try_ = {};
      SnapshotIfDue();
    });
  } else {
    snapshotting_ = false;
  }
  // Each attempt copies the whole store, so wait for further entries before the next attempt.
  next_snapshot_try_ = applied_ + (1 + rules_.interval / 10);
  if (why.code() != Code::kCancelled) {
    unsaved_snapshot_ = log_.Raise("Cannot save a snapshot; the log grows until one succeeds",
                                   {{"error", why.message()}});
  }
}

void MemberDisk::UseKey(std::string key, Function<void(Status)> done) {
  RunOn(*disk_, &MemberDisk::UseKeyForLog, KeyChange{std::move(key), std::move(done), 0, {}});
}

void MemberDisk::UseKeyForLog(KeyChange change) {
  if (wal_ == nullptr) return change.done(Status(Code::kUnavailable, "there is no log yet"));
  if (change.key != key_) ++key_number_;
  key_ = change.key;
  wal_->UseKey(key_);
  change.number = key_number_;
  change.last = wal_->last_index();
  RunOn(*background_, &MemberDisk::UseKeyForSnapshots, std::move(change));
}

void MemberDisk::UseKeyForSnapshots(KeyChange change) {
  snapshots_->UseKey(change.key);
  if (change.number != snapshot_key_) {
    if (!read_options_.pending_key.empty()) read_options_.key = read_options_.pending_key;
    read_options_.pending_key = change.key;
  }
  snapshot_key_ = change.number;
  RunOn(*loop_, &MemberDisk::RotateFrom, std::move(change));
}

void MemberDisk::RotateFrom(KeyChange change) {
  if (change.number != rotation_.key()) {
    rotation_.Begin(change.last, snapshot_index_, change.number);
    next_snapshot_try_ = {};
  }
  if (!rotation_.active()) return change.done(Status::Ok());
  rotated_ = std::move(change.done);
  SnapshotIfDue();
}

void MemberDisk::ReadChanges(Index from, Index to, Index commit, Changes done) {
  const Index in_memory = entries_.FirstIndex() - 1;
  Status good = consensus::CheckRange(from, to, commit, std::min(in_memory, snapshot_index_));
  if (!good.ok()) return done(std::move(good));
  if (from < in_memory) {
    return background_->Post(
        [this, from, to, done = std::move(done)]() mutable { done(ReadFromDisk(from, to)); });
  }
  std::vector<Entry> entries;
  if (from < to) entries_.Read(from + 1, to + 1, kUnlimited, entries);
  done(ChangesIn(entries));
}

Result<std::vector<CommittedEntry>> MemberDisk::ReadFromDisk(Index from, Index to) {
  wal::Unsealer unsealer = wal::MakeUnsealer(read_options_);
  SWARM_ASSIGN_OR_RETURN(
      std::vector<wal::Entry> entries,
      wal::ReadEntries(runtime_.files(), options_.storage.log_directory(), unsealer, from, to));
  return ChangesIn(ToCore(std::move(entries)));
}

void MemberDisk::LoadSnapshot(Index least, Function<void(Result<wal::Snapshot>)> done) {
  background_->Post([this, least, done = std::move(done)]() mutable {
    loop_->Post([done = std::move(done), snapshot = ReadSnapshot(least)]() mutable {
      done(std::move(snapshot));
    });
  });
}

Result<wal::Snapshot> MemberDisk::ReadSnapshot(Index least) {
  wal::Unsealer unsealer = wal::MakeUnsealer(read_options_);
  std::vector<std::string> broken;
  SWARM_ASSIGN_OR_RETURN(std::optional<wal::Snapshot> newest, snapshots_->Load(unsealer, broken));
  if (!newest || newest->mark.index < least) return Status(Code::kNotFound, "it is gone");
  // Use the snapshot's own members, not a later list that another leader has patched in.
  SWARM_ASSIGN_OR_RETURN(const auto parts, consensus::SplitSnapshot(newest->data, newest->voters));
  newest->voters = VotersOf(parts.membership);
  return *std::move(newest);
}

}  // namespace swarm::raft
