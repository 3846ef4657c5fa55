#include "replica.h"

#include <algorithm>
#include <utility>

namespace swarm::etcd {
namespace {

// An error such as a wrong password does not go away by itself, and each retry costs etcd time.
constexpr Duration kPauseAfterRefusal = std::chrono::seconds(1);

}  // namespace

Replica::Replica(Context& context, Observer& observer)
    : context_(context),
      observer_(observer),
      reader_(context),
      log_keys_(LogKeysOf(context.node)) {}

void Replica::Start(ReplicatedState& store, records::LocalState local) {
  store_ = &store;
  local_ = std::move(local);
  Sync();
}

void Replica::Sync() {
  Pause();
  // Check the answer against `local_` as it is now, because a leader's own writes advance `local_`
  // during the read.
  reader_.ReadState(
      [this, seen = local_](Result<State> state) { OnState(std::move(state), seen); });
}

void Replica::Pause() {
  synced_ = false;
  timer_.reset();
  reader_.Cancel();
  context_.client.CancelWatch();
}

void Replica::AddLogKey(const std::string& key) {
  if (!std::ranges::contains(log_keys_, key)) log_keys_.push_back(key);
}

void Replica::SetGroup(const records::Group& group) {
  group_ = group;
  keys_ = UnsealerFor(group_);
  local_.set_group_version(group_.version());
}

void Replica::OnState(Result<State> state, const records::LocalState& seen) {
  if (state.status().code() == Code::kDataLoss) return Refuse(state.status());
  if (!state.ok()) return Retry(state.status());
  const Result<records::Group> group = CheckState(context_, *state, seen, log_keys_);
  if (!group.ok()) return Refuse(group.status());
  state_ = *std::move(state);
  SetGroup(*group);
  if (leading_) return Follow();
  const records::Snapshot& snapshot = state_.snapshot.value;
  const bool first = applied_ == 0 && snapshot.position().index() != 0;
  first || applied_ < snapshot.trimmed() ? LoadSnapshot() : LoadEntries();
}

void Replica::LoadSnapshot() {
  reader_.ReadImage(group_, state_.snapshot.value, [this](Result<StoreImage> image) {
    if (!image.ok()) return OnLoadError(image.status());
    context_.log.Info("Loading the snapshot from etcd",
                      {{"index", std::to_string(image->index.value())}});
    Advance(image->index.value(), state_.snapshot.value.position().batch_id());
    store_->OnRestore(*std::move(image));
    LoadEntries();
  });
}

void Replica::LoadEntries() {
  reader_.ReadBatches(
      group_, applied_, state_.position.value.index(),
      [this](records::Batch batch) { return ApplyBatch(std::move(batch)); },
      [this](const Status& outcome) {
        const bool differs = outcome.ok() ? applied_batch_ != state_.position.value.batch_id()
                                          : outcome.code() == Code::kAborted;
        if (differs) {
          return Refuse(PrefixOlder(context_, "its entries differ from this manager's entries"));
        }
        outcome.ok() ? Follow() : OnLoadError(outcome);
      });
}

Status Replica::ApplyBatch(records::Batch batch) {
  if (batch.first_index() != applied_ + 1 || batch.previous_id() != applied_batch_) {
    return {Code::kAborted, "a batch does not follow the last one"};
  }
  std::vector<CommittedEntry> entries;
  entries.reserve(batch.entries_size());
  for (std::string& data : *batch.mutable_entries()) {
    entries.push_back({Index(applied_ + 1 + entries.size()), {}, {}, std::move(data)});
  }
  Apply(std::move(entries), batch.id());
  return Status::Ok();
}

void Replica::Apply(std::vector<CommittedEntry> entries, std::uint64_t batch_id) {
  Advance(entries.back().index.value(), batch_id);
  store_->OnCommitted(std::move(entries));
}

void Replica::Advance(std::uint64_t index, std::uint64_t batch_id) {
  applied_ = index;
  applied_batch_ = batch_id;
  local_.set_index(std::max(local_.index(), index));
  observer_.OnCommit(Index(index));
}

void Replica::Follow() {
  const Layout& layout = context_.layout;
  context_.client.Watch(leading_ ? layout.state() : layout.log(), layout.end(), state_.revision + 1,
                        [this](const Reply<api::WatchResponse>& reply) { OnWatch(reply); });
  SyncAfter(2 * context_.options.lease_ttl);
  synced_ = true;
  error_ = Status::Ok();
  observer_.OnSync();
}

void Replica::OnWatch(const Reply<api::WatchResponse>& reply) {
  if (!reply.ok() || (*reply)->canceled()) {
    const std::string why = !reply.ok()                         ? reply.status().message()
                            : (*reply)->compact_revision() != 0 ? "its revision was compacted"
                                                                : (*reply)->cancel_reason();
    context_.log.Info("The watch on etcd has ended; resuming from the last position in the log",
                      {{"reason", why}});
    Pause();
    return SyncAfter(kRetryPause);
  }
  for (const api::Event& event : (*reply)->events()) {
    if (!ApplyEvent(event)) return Sync();
  }
}

// Returns false if the event needs a sync.
bool Replica::ApplyEvent(const api::Event& event) {
  const std::string& key = event.kv().key();
  if (key == context_.layout.position()) return true;
  if (!key.starts_with(context_.layout.log())) return false;
  if (event.type() == api::Event::DELETE) return true;
  records::Blob blob;
  if (!blob.ParseFromString(event.kv().value()) || blob.pieces() != 0) return false;
  Result<records::Batch> batch = OpenBatch(*keys_, blob.data());
  return batch.ok() && ApplyBatch(*std::move(batch)).ok();
}

// If a part of the log is missing or damaged, syncs again, because a new snapshot may have deleted
// that part. If it happens twice under the same snapshot, the part is lost and the log is refused.
void Replica::OnLoadError(const Status& why) {
  if (why.code() != Code::kNotFound && why.code() != Code::kDataLoss) return Retry(why);
  if (std::exchange(incomplete_at_, state_.snapshot.revision) != state_.snapshot.revision) {
    return Sync();
  }
  Refuse(PrefixDamaged(context_, why.message()));
}

void Replica::Retry(const Status& why) {
  error_ = why;
  SyncAfter(IsTransient(why) ? 2 * kRetryPause : kPauseAfterRefusal);
  observer_.OnSync();
}

void Replica::SyncAfter(Duration delay) {
  timer_ = context_.loop->After(delay, [this] { Sync(); });
}

void Replica::Refuse(const Status& why) {
  Pause();
  error_ = why;
  observer_.OnRefusal(why);
}

}  // namespace swarm::etcd
