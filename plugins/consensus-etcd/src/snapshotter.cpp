#include "snapshotter.h"

#include <algorithm>
#include <utility>

#include "consensus/snapshot_cost.h"
#include "encryption.h"

namespace swarm::etcd {
namespace {

// A snapshot is due once the log exceeds both this size and twice the last snapshot's size.
constexpr std::uint64_t kMaxLogBytes = std::uint64_t{64} << 20;

}  // namespace

Snapshotter::Snapshotter(Context& context, FencedWriter& writer, ReplicatedState& store,
                         Stored<records::Snapshot> last)
    : context_(context), writer_(writer), store_(store), last_(std::move(last)) {}

bool Snapshotter::IsDue(const records::Position& position, const records::Group& group) const {
  if (HasExposedKeys(group)) return true;
  const std::uint64_t interval = context_.options.snapshot_interval;
  const std::uint64_t entries = position.index() - last_.value.position().index();
  const std::uint64_t bytes = position.bytes() - last_.value.position().bytes();
  return interval != 0 && (entries >= interval || IsLogTooLarge(position)) &&
         consensus::IsWorthASnapshot(bytes, last_.value.size());
}

bool Snapshotter::IsLogTooLarge(const records::Position& position) const {
  return position.bytes() - last_.value.position().bytes() >=
         std::max(kMaxLogBytes, 2 * last_.value.size());
}

std::uint64_t Snapshotter::TrimPoint(const records::Position& position,
                                     const records::Group& group) const {
  const std::uint64_t kept = IsLogTooLarge(position) ? 0 : context_.options.entries_kept;
  std::uint64_t index =
      std::max(last_.value.trimmed(), position.index() - std::min(kept, position.index()));
  for (const records::RetiredKey& key : group.retired()) {
    if (key.exposed()) index = std::max(index, key.last_index());
  }
  return index;
}

void Snapshotter::Take(const records::Position& position, const records::Group& group,
                       Function<void(Result<std::uint64_t>)> done) {
  done_ = std::move(done);
  next_.Clear();
  *next_.mutable_position() = position;
  next_.set_trimmed(TrimPoint(position, group));
  Function<void(Result<std::string>)> sealed =
      callbacks_.Wrap(context_.loop, [this](Result<std::string> bytes) {
        bytes.ok() ? Upload(*std::move(bytes)) : Finish(bytes.status());
      });
  store_.Capture(callbacks_.Wrap(
      context_.background, [key = SealerFor(group, context_.runtime), index = position.index(),
                            sealed = std::move(sealed)](const Result<StoreImage>& image) mutable {
        if (!image.ok()) return sealed(image.status());
        if (image->index.value() != index) {
          return sealed(Status(Code::kInternal, "the store is not at the end of the log"));
        }
        sealed(SealImage(*key, index, image->data));
      }));
}

// Snapshot names increase, so a deletion that arrives late cannot hit a newer snapshot.
void Snapshotter::Upload(std::string sealed) {
  const std::string name =
      kSnapshotBlobs + Sortable(next_.position().term()) + Sortable(++attempts_);
  next_.set_size(sealed.size());
  const std::string blobs = context_.layout.blobs();
  // First delete the pieces of failed attempts. "0" is the character after "/", so the range begins
  // just after the pieces of the last complete snapshot.
  api::TxnRequest txn;
  AddDelete(txn, blobs + (last_.exists() ? last_.value.blob().name() + "0" : kSnapshotBlobs),
            blobs + name);
  writer_.Write(std::move(txn), [this, name, sealed = std::move(sealed)](
                                    const Result<std::int64_t>& deleted) mutable {
    if (!deleted.ok()) return Finish(deleted.status());
    writer_.WritePieces(name, std::move(sealed), [this](const Result<records::Blob>& blob) {
      if (!blob.ok()) return Finish(blob.status());
      *next_.mutable_blob() = *blob;
      Publish();
    });
  });
}

void Snapshotter::Publish() {
  const Layout& layout = context_.layout;
  const std::string log_blobs = layout.blobs() + kLogBlobs;
  api::TxnRequest txn;
  AddDelete(txn, layout.log(), layout.Batch(next_.trimmed() + 1));
  AddDelete(txn, log_blobs, log_blobs + Sortable(next_.trimmed() + 1));
  AddDelete(txn, layout.blobs() + kSnapshotBlobs, layout.blobs() + next_.blob().name());
  writer_.Replace(layout.snapshot(), last_.revision, next_.SerializeAsString(), std::move(txn),
                  [this](const Result<std::int64_t>& revision) {
                    if (!revision.ok()) return Finish(revision.status());
                    last_ = {next_, *revision};
                    context_.options.compact ? Compact() : Finish(Status::Ok());
                  });
}

void Snapshotter::Compact() {
  context_.client.Compact(last_.revision, callbacks_.Wrap([this](const Status& outcome) {
    if (IsTransient(outcome)) return Finish(outcome);
    if (!outcome.ok()) context_.log.Warn(kNotCompacted, {{"error", outcome.message()}});
    Finish(Status::Ok());
  }));
}

void Snapshotter::Finish(const Status& outcome) {
  auto done = std::exchange(done_, nullptr);
  if (!outcome.ok()) return done(outcome);
  done(last_.value.trimmed());
}

}  // namespace swarm::etcd
