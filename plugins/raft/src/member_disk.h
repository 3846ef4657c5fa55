// The log of one member. The disk holds all of it, encrypted, with a snapshot of the store in place
// of old entries. Memory holds the newest entries, which the Raft state machine (the *core*) reads.
//
// Threading: the owner calls on its own loop, and answers come there, unless a tag says otherwise.
// The loop [disk] writes the log. Everything that was added during a write shares the next write
// and its sync. The loop [background] writes and reads snapshots, because that may take long.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "consensus/opening.h"
#include "core/raft.h"
#include "disk_watch.h"
#include "swarm/consensus.h"
#include "swarm/log.h"
#include "swarm/metrics.h"
#include "swarm/runtime.h"
#include "wal/key_rotation.h"
#include "wal/storage.h"

namespace swarm::raft {

class MemberDisk {
 public:
  class Owner {
   public:
    // These batches, in the order of Add, are on disk, and their entries are in entries(). Call
    // WriteNext to start the next write. `batches` is empty if the call only signals that a full
    // disk may have space again.
    virtual void OnWritten(std::vector<Ready> batches) = 0;
    // The disk is full. It holds nothing of what was added since the last OnWritten. The write is
    // repeated later, unless the owner calls DropUnwritten.
    virtual void OnDiskFull(const Status& why) = 0;
    // [any] Writing has failed permanently, and it is unknown what the disk holds. May be called
    // more than once.
    virtual void OnDiskBroken(const Status& why) = 0;

   protected:
    ~Owner() = default;
  };
  using Opened = Function<void(Result<consensus::OpenedMember>)>;
  using Changes = Function<void(Result<std::vector<CommittedEntry>>)>;

  // `loop` is the owner's loop.
  MemberDisk(Runtime& runtime, consensus::Options options, Logger log, std::shared_ptr<Loop> loop,
             Owner& owner, Metrics& metrics = NoMetrics(),
             conditions::Registry* registry = nullptr);

  // Reads the member's folder, or creates it. `done` gets everything but the entries, which are in
  // entries() by then. `state` is the store that snapshots are taken of.
  void Open(ReplicatedState& state, Opened done);
  // [any but the loops] Call it after the owner's loop has stopped. Nothing runs afterwards. `last`
  // tells the next reader how far the log is committed. It is empty if that is unknown.
  void Stop(const HardState& last);

  // Returns whether `batch` needs no write: it has nothing for the disk, and no earlier batch
  // waits.
  bool IsWritten(const Ready& batch) const;
  // Queues a batch of the core. Set its hard state to the current one even if that is unchanged.
  void Add(Ready batch);
  // Starts to write what was added, unless a write is under way.
  void WriteNext();
  void DropUnwritten();
  // Returns whether a write waits for space on the disk.
  bool full() const { return retry_ != nullptr; }
  // For how long the present write of entries or of a vote has lasted. Zero if there is none.
  Duration pending() const { return watch_.pending(); }
  // Returns whether the disk is neither full, stalled nor slow.
  bool healthy() const { return !full() && watch_.healthy(); }
  const MemoryStorage& entries() const { return entries_; }

  // Call it when the store has got this entry. `group` is the membership from this entry on.
  void Applied(const Entry& entry, const consensus::Membership& group);
  // Call it after Applied. Drops entries from memory that nobody needs, and takes a snapshot if one
  // is due. `alone` means that there is no other member that could ask for old entries.
  void TidyUp(bool alone);
  // The cluster's rules for snapshots. The member's own options take precedence.
  void UseRules(const consensus::SnapshotRules& cluster) { rules_ = options_.RulesIn(cluster); }

  // Like Consensus::ReadLog, for a log that is committed up to `commit`. Calls `done` on any
  // thread.
  void ReadChanges(Index from, Index to, Index commit, Changes done);
  // Reads the newest snapshot with its data. NotFound if it is older than `least`.
  void LoadSnapshot(Index least, Function<void(Result<wal::Snapshot>)> done);
  // [any] Like Consensus::UseLogKey.
  void UseKey(std::string key, Function<void(Status)> done);

 private:
  // What a snapshot says about the group.
  struct GroupState {
    Term term;
    consensus::Membership members;
  };
  // A snapshot of this member's own store that is being written.
  struct OwnSnapshot {
    wal::SnapshotMark mark;
    std::vector<RaftId> voters;
    std::string head;      // precedes the store's content
    std::size_t keep = 0;  // number of older snapshots to keep
    int key = 0;           // number of the key that encrypts it
  };
  struct KeyChange {
    std::string key;
    Function<void(Status)> done;
    int number = 0;  // counts the keys since the start
    Index last;      // last entry that an older key encrypts
  };

  void OpenFolder(Opened done);  // [disk]
  void OnFolderOpened(Result<consensus::OpenedMember> opened, Opened done);
  void ResetToSnapshot(const wal::SnapshotMark& mark, const std::vector<RaftId>& voters,
                       std::string_view data);
  void KeepInMemory(const std::vector<Entry>& entries);

  // The steps of a write. The first two apply only to a snapshot from the leader, which replaces
  // the log.
  void MarkInstalled(std::vector<Ready> batches);      // [disk]
  void SaveInstalled(std::vector<Ready> batches);      // [background]
  void WriteLog(std::vector<Ready> batches);           // [disk]
  void BeginWrite(std::unique_lock<std::mutex> lock);  // `lock` holds mutex_
  void TakeFollowing(std::vector<Ready>& batches);     // [disk]
  Status AppendToLog(const std::vector<Ready>& batches);
  void ScheduleZeros();
  void OnWriteFailed(std::vector<Ready> batches, const Status& why);  // [disk, background]
  void ReportBroken(const Status& why);                               // [any]
  void OnFull(std::vector<Ready> batches, const Status& why);
  void OnLogWritten(std::vector<Ready> batches);

  // The steps of a snapshot of this member's own store, in order.
  void TrimEntriesInMemory();
  bool NewMembersNeedSnapshot() const;
  void SnapshotIfDue();
  void OnCaptured(Result<StoreImage> image);
  void MarkSnapshot(OwnSnapshot snapshot, std::string store);  // [disk]
  void SaveSnapshot(OwnSnapshot snapshot, std::string store);  // [background]
  void ReleaseLog(OwnSnapshot snapshot);                       // [disk]
  void CollectGarbage(const OwnSnapshot& snapshot);            // [background]
  void OnSnapshotSaved(const OwnSnapshot& snapshot);
  void OnSnapshotFailed(const Status& why);

  // The steps of a key change. It passes through the same loops as entries and snapshots, so their
  // order is known.
  void UseKeyForLog(KeyChange change);        // [disk]
  void UseKeyForSnapshots(KeyChange change);  // [background]
  void RotateFrom(KeyChange change);

  // [background]
  Result<std::vector<CommittedEntry>> ReadFromDisk(Index from, Index to);
  Result<wal::Snapshot> ReadSnapshot(Index least);

  // Continues with `step` on that loop.
  template <class Step, class... Arguments>
  void RunOn(Loop& loop, Step step, Arguments... arguments) {
    loop.Post([this, step, ... arguments = std::move(arguments)]() mutable {
      (this->*step)(std::move(arguments)...);
    });
  }

  Runtime& runtime_;
  const consensus::Options options_;
  const Logger log_;
  const std::shared_ptr<Loop> loop_;  // the owner's loop
  Owner& owner_;
  ReplicatedState* state_ = nullptr;
  std::atomic<bool> stopping_{false};
  const std::shared_ptr<Histogram> write_times_;
  const std::shared_ptr<Histogram> snapshot_times_;
  DiskWatch watch_;

  mutable std::mutex mutex_;  // guards the next three members, which [disk] uses too
  std::deque<Ready> queue_;   // the batches that wait to be written
  bool writing_ = false;
  int unreported_ = 0;  // writes that were begun, but not yet reported to the owner

  // [disk]
  std::unique_ptr<wal::Log> wal_;
  std::unique_ptr<Timer> zeros_timer_;
  std::string key_;     // encrypts new entries
  int key_number_ = 0;  // number of that key

  // [background], and [disk] while the folder is opened
  std::unique_ptr<wal::SnapshotFiles> snapshots_;
  wal::StorageOptions read_options_;  // has every key that a file may need
  int snapshot_key_ = 0;              // number of the key that encrypts new snapshots

  // Everything below is used on the owner's loop only.
  MemoryStorage entries_;
  std::uint64_t held_bytes_ = 0;  // payloads added to entries_ since it was last compacted
  std::unique_ptr<Timer> retry_;  // set after the disk was full

  Index applied_;
  bool alone_ = false;
  // The group's terms and memberships since the last snapshot, by the index at which each began.
  std::map<Index, GroupState> groups_;

  consensus::SnapshotRules rules_;
  Index snapshot_index_;
  // The payload bytes of the entries that were applied since the last snapshot.
  std::uint64_t bytes_since_snapshot_ = 0;
  std::uint64_t snapshot_bytes_ = 0;  // the size of the last snapshot
  Index next_snapshot_try_;
  RaisedFault unsaved_snapshot_;
  bool snapshotting_ = false;
  std::unique_ptr<Timer> snapshot_retry_;
  wal::KeyRotation rotation_;
  Function<void(Status)> rotated_;

  // Declared last, so that the loops are destroyed first.
  std::unique_ptr<Loop> disk_;
  std::unique_ptr<Loop> background_;
};

}  // namespace swarm::raft
