// Keeps this manager's store and its view of the group up to date with etcd.
//
// A sync reads the keys that describe the log (state.h), loads the entries that the store lacks,
// and watches from that revision on. The watch delivers new batches of entries, unless they were
// split into pieces. Any other event, and the end of the watch, starts another sync. A timer does
// so too, in case the watch stalls.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "callbacks.h"
#include "context.h"
#include "reader.h"
#include "state.h"
#include "swarm/consensus.h"

namespace swarm::etcd {

// Threading: [loop].
class Replica {
 public:
  class Observer {
   public:
    // A sync has ended, or has failed and will be repeated; error() says which.
    virtual void OnSync() = 0;
    // The log cannot be used, and nothing more is read. NotFound means that this manager was
    // removed.
    virtual void OnRefusal(const Status& why) = 0;
    // Entries up to `index` are about to be passed to the store.
    virtual void OnCommit(Index index) = 0;

   protected:
    ~Observer() = default;
  };

  Replica(Context& context, Observer& observer);

  void Start(ReplicatedState& store, records::LocalState local);
  void Sync();
  // Reads nothing until the next Sync.
  void Pause();
  // A leader does not read the log: it calls Apply with the entries that it has written.
  void SetLeading(bool leading) { leading_ = leading; }
  void Apply(std::vector<CommittedEntry> entries, std::uint64_t batch_id);
  // Replaces group() with a record that this manager has just written.
  void SetGroup(const records::Group& group);
  void AddLogKey(const std::string& key);

  // Returns whether the store has everything up to state().
  bool synced() const { return synced_; }
  const Status& error() const { return error_; }
  const State& state() const { return state_; }
  const records::Group& group() const { return group_; }
  // Returns this manager's identity in the log, and how far it has seen the log.
  const records::LocalState& local() const { return local_; }

 private:
  void OnState(Result<State> state, const records::LocalState& seen);
  void LoadSnapshot();
  void LoadEntries();
  Status ApplyBatch(records::Batch batch);
  void Advance(std::uint64_t index, std::uint64_t batch_id);
  void Follow();
  void OnWatch(const Reply<api::WatchResponse>& reply);
  bool ApplyEvent(const api::Event& event);
  void OnLoadError(const Status& why);
  void Retry(const Status& why);
  void SyncAfter(Duration delay);
  void Refuse(const Status& why);

  Context& context_;
  Observer& observer_;
  Reader reader_;
  ReplicatedState* store_ = nullptr;
  std::vector<std::string> log_keys_;
  records::LocalState local_;
  State state_;
  records::Group group_;
  std::shared_ptr<wal::Unsealer> keys_;
  std::uint64_t applied_ = 0;
  std::uint64_t applied_batch_ = 0;
  // The snapshot's revision when a part of the log was last missing or damaged, or -1 if that never
  // happened.
  std::int64_t incomplete_at_ = -1;
  bool leading_ = false;
  bool synced_ = false;
  Status error_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::etcd
