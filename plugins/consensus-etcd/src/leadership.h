// What a manager writes while it leads: batches of proposals, changes of the group, and snapshots.
//
// One batch or change is under way at a time, and the proposals that come meanwhile share the next
// transaction. Snapshots are written concurrently.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "consensus/proposals.h"
#include "context.h"
#include "fenced_writer.h"
#include "replica.h"
#include "snapshotter.h"
#include "swarm/metrics.h"

namespace swarm::etcd {

// Threading: [loop].
class Leadership {
 public:
  // Changes a copy of the group, and returns whether the copy must be written. `last_index` is the
  // end of the log.
  using GroupEdit = Function<Result<bool>(records::Group& group, std::uint64_t last_index)>;

  struct Parts {
    Context& context;
    Replica& replica;
    ReplicatedState& store;
    consensus::Proposals& proposals;
    Metrics& metrics;
  };

  // `position` is the record of the log's end, which the election wrote together with the leader
  // key. `lost` must call Close, and must not destroy this object yet.
  Leadership(const Parts& parts, const Stored<records::Position>& position,
             Function<void()> group_changed, Function<void(Status)> lost);

  std::int64_t leader_revision() const { return leader_revision_; }
  // Includes a member whose admission is still being written. That member may already be able to
  // lead, so this manager must not consider itself the only member and skip confirming its reads.
  const records::Group& group() const { return growing_ ? *growing_ : group_.value; }
  // Begins the next write, unless one is under way.
  void Pump();
  void ChangeGroup(GroupEdit edit, Function<void(Status)> done);
  void Confirm(Function<void(Status)> done);
  // Fails all waiting requests with the loss of leadership. Nothing is written or reported
  // afterwards.
  void Close();

 private:
  struct Change {
    GroupEdit edit;
    Function<void(Status)> done;
  };

  void WriteGroup();
  void EndChange(const Status& outcome);
  void WriteBatch();
  void Append(const records::Blob& blob, const records::Position& position);
  void Commit();
  void EndBatch(const Status& outcome);
  void TakeSnapshot();
  void EndSnapshot(const Status& outcome);

  const Parts parts_;
  Context& context_;
  const std::int64_t leader_revision_;
  Function<void()> group_changed_;
  FencedWriter writer_;
  Snapshotter snapshotter_;
  const std::shared_ptr<Histogram> write_times_;
  const std::shared_ptr<Histogram> snapshot_times_;
  Stored<records::Position> position_;
  Stored<records::Group> group_;
  std::optional<records::Group> growing_;  // the group being written, if it adds a member
  std::unique_ptr<wal::Sealer> sealer_;
  std::deque<Change> changes_;  // queued changes of the group; the first may be in progress
  consensus::Batch batch_;      // the batch that is in progress
  SteadyTime batch_begun_;
  std::uint64_t batches_ended_ = 0;
  std::vector<Function<void(Status)>> confirmed_;  // confirmations that await the batch's end
  bool writing_ = false;
  RaisedFault refusing_;  // etcd has refused the last batch
  bool snapshotting_ = false;
  bool closed_ = false;
  std::unique_ptr<Timer> snapshot_pause_;
};

}  // namespace swarm::etcd
