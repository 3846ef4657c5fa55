#include "leadership.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "encryption.h"
#include "swarm/store_errors.h"

namespace swarm::etcd {
namespace {

constexpr Duration kPauseAfterFailedSnapshot = std::chrono::seconds(5);

}  // namespace

// The metrics have the same names as in the raft plugin, so that alerts and dashboards work with
// both.
Leadership::Leadership(const Parts& parts, const Stored<records::Position>& position,
                       Function<void()> group_changed, Function<void(Status)> lost)
    : parts_(parts),
      context_(parts.context),
      leader_revision_(position.revision),
      group_changed_(std::move(group_changed)),
      writer_(context_, leader_revision_, std::move(lost)),
      snapshotter_(context_, writer_, parts.store, parts.replica.state().snapshot),
      write_times_(parts.metrics.GetHistogram(
          {"swarm_raft_log_write_seconds", "Time to write entries of the log to etcd"})),
      snapshot_times_(parts.metrics.GetHistogram(
          {"swarm_raft_snapshot_latency_seconds", "Time to write a snapshot to etcd"})),
      position_(position),
      group_{parts.replica.group(), parts.replica.state().group.revision},
      sealer_(SealerFor(group_.value, context_.runtime)) {}

void Leadership::Pump() {
  while (!writing_ && !closed_) {
    if (!snapshotting_ && snapshotter_.IsDue(position_.value, group_.value)) TakeSnapshot();
    if (!changes_.empty()) {
      WriteGroup();
      continue;
    }
    batch_ = parts_.proposals.Take(context_.options.piece_bytes / 2);
    if (batch_.empty()) return;
    batch_.proposals.empty() ? EndBatch(Status::Ok()) : WriteBatch();
  }
}

void Leadership::Close() {
  closed_ = true;
  snapshot_pause_.reset();
  snapshotter_.Close();
  writer_.Close();
  for (Change& change : std::exchange(changes_, {})) {
    change.done(store_errors::Make(store_errors::kLostLeader));
  }
  for (auto& done : std::exchange(confirmed_, {})) {
    done(store_errors::Make(store_errors::kLostLeader));
  }
}

// Confirms the leadership, and also waits for the batch that is being written. A follower can show
// that batch to clients before etcd's answer to the write arrives here.
void Leadership::Confirm(Function<void(Status)> done) {
  const std::uint64_t needed = batches_ended_ + (batch_.proposals.empty() ? 0 : 1);
  writer_.Confirm([this, needed, done = std::move(done)](const Status& outcome) mutable {
    if (!outcome.ok() || batches_ended_ >= needed) return done(outcome);
    confirmed_.push_back(std::move(done));
  });
}

void Leadership::ChangeGroup(GroupEdit edit, Function<void(Status)> done) {
  changes_.push_back({std::move(edit), std::move(done)});
  Pump();
}

void Leadership::WriteGroup() {
  writing_ = true;
  records::Group group = group_.value;
  const Result<bool> changed = changes_.front().edit(group, position_.value.index());
  if (!changed.ok() || !*changed) return EndChange(changed.status());
  group.set_version(group.version() + 1);
  const auto sealed = SealGroup(group, context_.node.cluster_id, context_.runtime);
  if (!sealed.ok()) return EndChange(sealed.status());
  if (group.members_size() > group_.value.members_size()) {
    growing_ = group;
    group_changed_();
  }
  writer_.Replace(context_.layout.group(), group_.revision, sealed->SerializeAsString(), {},
                  [this, group = std::move(group)](const Result<std::int64_t>& revision) {
                    if (revision.ok()) {
                      group_ = {group, *revision};
                      sealer_->UseKey(group.key());
                      parts_.replica.SetGroup(group);
                      // Read the state again: a pending read may still return the former group.
                      parts_.replica.Sync();
                    }
                    growing_.reset();
                    group_changed_();
                    EndChange(revision.status());
                    Pump();
                  });
}

void Leadership::EndChange(const Status& outcome) {
  Change change = std::move(changes_.front());
  changes_.pop_front();
  change.done(outcome);
  writing_ = false;
}

void Leadership::WriteBatch() {
  writing_ = true;
  batch_begun_ = context_.Now();
  records::Batch batch;
  batch.set_first_index(position_.value.index() + 1);
  batch.set_id(context_.random->Next());
  batch.set_previous_id(position_.value.batch_id());
  for (const consensus::Proposal& proposal : batch_.proposals) batch.add_entries(proposal.changes);
  records::Blob blob;
  std::string& sealed = *blob.mutable_data();
  if (const Status done = sealer_->Seal(sealed, "", batch.SerializeAsString()); !done.ok()) {
    return EndBatch(done);
  }
  records::Position position = position_.value;
  position.set_index(LastIndexOf(batch));
  position.set_batch_id(batch.id());
  position.set_bytes(position.bytes() + sealed.size());
  if (sealed.size() <= context_.options.piece_bytes) return Append(blob, position);
  writer_.WritePieces(kLogBlobs + Sortable(position.index()) + "/" + Sortable(batch.id()),
                      std::move(sealed), [this, position](const Result<records::Blob>& pieces) {
                        if (pieces.ok()) return Append(*pieces, position);
                        EndBatch(pieces.status());
                        Pump();
                      });
}

void Leadership::Append(const records::Blob& blob, const records::Position& position) {
  api::TxnRequest txn;
  AddPut(txn, context_.layout.Batch(position.index()), blob.SerializeAsString());
  writer_.Replace(context_.layout.position(), position_.revision, position.SerializeAsString(),
                  std::move(txn), [this, position](const Result<std::int64_t>& revision) {
                    if (revision.ok()) {
                      position_ = {position, *revision};
                      Commit();
                    }
                    EndBatch(revision.status());
                    Pump();
                  });
}

void Leadership::Commit() {
  write_times_->Observe(context_.Now() - batch_begun_);
  if (std::exchange(refusing_, nullptr)) context_.log.Info("etcd accepts changes again");
  const ProposalEpoch current = parts_.proposals.current_epoch();
  Index index(position_.value.index() - batch_.proposals.size());
  std::vector<CommittedEntry> entries;
  entries.reserve(batch_.proposals.size());
  for (consensus::Proposal& proposal : batch_.proposals) {
    index = index.Next();
    if (proposal.epoch == current) {
      entries.push_back({index, proposal.epoch, proposal.sequence, {}});
    } else {
      entries.push_back({index, {}, {}, std::move(proposal.changes)});
    }
  }
  parts_.replica.Apply(std::move(entries), position_.value.batch_id());
}

void Leadership::EndBatch(const Status& outcome) {
  std::vector<consensus::Refusal> refusals;
  if (!outcome.ok()) {
    if (!refusing_) {
      refusing_ = context_.log.Raise("etcd refuses changes", {{"error", outcome.message()}},
                                     LogLevel::kError);
    }
    refusals = parts_.proposals.Refuse(batch_, outcome);
  } else if (batch_.refusal) {
    refusals.push_back(*batch_.refusal);
  }
  for (consensus::Refusal& refusal : refusals) {
    parts_.store.OnRefused(refusal.epoch, refusal.first, std::move(refusal.why));
  }
  batch_ = {};
  ++batches_ended_;
  for (auto& done : std::exchange(confirmed_, {})) done(Status::Ok());
  writing_ = false;
}

// After the snapshot, drops the data keys that neither the snapshot nor a remaining entry needs.
void Leadership::TakeSnapshot() {
  snapshotting_ = true;
  snapshotter_.Take(
      position_.value, group_.value,
      [this, begun = context_.Now(),
       generation = group_.value.key_generation()](const Result<std::uint64_t>& trimmed) {
        if (!trimmed.ok()) return EndSnapshot(trimmed.status());
        snapshot_times_->Observe(context_.Now() - begun);
        const auto unused = [generation, index = *trimmed](const records::RetiredKey& key) {
          return key.generation() < generation && key.last_index() <= index;
        };
        ChangeGroup(
            [unused](records::Group& group, std::uint64_t) -> Result<bool> {
              auto& keys = *group.mutable_retired();
              const int before = keys.size();
              keys.erase(std::remove_if(keys.begin(), keys.end(), unused), keys.end());
              return keys.size() != before;
            },
            [this](const Status& outcome) { EndSnapshot(outcome); });
      });
}

void Leadership::EndSnapshot(const Status& outcome) {
  if (closed_) return;
  if (outcome.ok()) {
    snapshotting_ = false;
    return;
  }
  context_.log.Warn("A snapshot was not completed in etcd, and will be tried again",
                    {{"error", outcome.message()}});
  snapshot_pause_ = context_.loop->After(kPauseAfterFailedSnapshot, [this] {
    snapshotting_ = false;
    Pump();
  });
}

}  // namespace swarm::etcd
