#include "size_cache.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace swarm::volumes {
namespace {

constexpr Duration kListTimeout = std::chrono::seconds(1);
// A volume with many files is measured less often: with a million files, about once an hour.
constexpr Duration kMinCacheTime = std::chrono::minutes(2);
constexpr Duration kCacheTimePerEntry = std::chrono::milliseconds(4);

}  // namespace

bool SizeCache::Measurement::missing() const { return error == ENOENT || error == ENOTDIR; }

void SizeCache::Complete(std::vector<NodeVolume> volumes, bool fresh, Listed done) {
  const std::uint64_t key = next_key_++;
  Listing& listing = listings_[key];
  std::map<std::string, Measurement> before = std::exchange(known_, {});
  for (const NodeVolume& volume : volumes) {
    if (volume.path().empty() || volume.path().contains('\0')) continue;
    known_.insert(before.extract(volume.path()));
    const auto last = known_.find(volume.path());
    const bool is_new = last == known_.end();
    const bool folder = volume.kind() == NodeVolume::FOLDER;
    Queue& queue = folder || !volume.options().empty() ? maybe_remote_ : own_disk_;
    const bool waits = fresh || (folder && (is_new || last->second.missing()));
    if (waits || (!queue.busy && (is_new || last->second.expires <= clock_.SteadyNow()))) {
      queue.paths.insert(volume.path());
    }
    if (waits && queue.listings.insert(key).second) ++listing.batches;
  }
  listing.volumes = std::move(volumes);
  listing.done = std::move(done);
  RunBatch(own_disk_);
  RunBatch(maybe_remote_);
  if (listing.batches == 0) return Answer(key);
  listing.timeout = loop_.After(kListTimeout, [this, key] { Answer(key); });
}

void SizeCache::Answer(std::uint64_t key) {
  Listing listing = std::move(listings_.extract(key).mapped());
  own_disk_.listings.erase(key);
  maybe_remote_.listings.erase(key);
  std::vector<NodeVolume> out;
  for (NodeVolume& volume : listing.volumes) {
    if (const auto last = known_.find(volume.path()); last != known_.end()) {
      // Keep listing a missing folder in /tmp, because each boot empties /tmp. Otherwise the tasks
      // that mount the folder would wait for it for ever.
      const bool gone = last->second.missing() && !volume.path().starts_with("/tmp/");
      if (volume.kind() == NodeVolume::FOLDER && gone) continue;
      if (last->second.error == 0) *volume.mutable_size() = last->second.size;
    }
    out.push_back(std::move(volume));
  }
  listing.done(std::move(out));
}

void SizeCache::RunBatch(Queue& queue) {
  if (queue.busy || queue.paths.empty()) return;
  queue.busy = true;
  std::vector<std::string> paths(queue.paths.begin(), queue.paths.end());
  queue.paths.clear();
  // Small volumes come first, so that most are done when a list stops waiting.
  std::ranges::sort(paths, {}, [this](const std::string& path) {
    const auto last = known_.find(path);
    return last == known_.end() ? 0 : last->second.size.entries();
  });
  const auto note = [this, paths](std::size_t index, const helper::Measurement& measured) {
    Record(paths[index], measured);
  };
  helper_.RunOnPaths<helper::Measurement>(
      helper::Measure{paths}, note,
      [this, &queue, keys = std::exchange(queue.listings, {})](const Status&) {
        queue.busy = false;
        for (const std::uint64_t key : keys) {
          const auto listing = listings_.find(key);
          if (listing != listings_.end() && --listing->second.batches == 0) Answer(key);
        }
        RunBatch(queue);
      });
}

void SizeCache::Record(const std::string& path, const helper::Measurement& measured) {
  Measurement& known = known_[path];
  known.error = measured.error;
  known.size.set_disk_bytes(measured.disk_bytes);
  known.size.set_entries(measured.entries);
  known.size.set_file_bytes(measured.file_bytes);
  known.expires = clock_.SteadyNow() + kMinCacheTime +
                  kCacheTimePerEntry * static_cast<std::int64_t>(measured.entries);
}

// Answers with this call's own measurement, and does not read it back from the cache. A batch that
// began earlier may overwrite the cache with an older size.
void SizeCache::Measure(NodeVolume volume, Function<void(Result<NodeVolume>)> done) {
  helper::Measure measure{{volume.path()}};
  const auto measured = std::make_shared<helper::Measurement>();
  helper_.RunOnPaths<helper::Measurement>(
      std::move(measure),
      [measured](std::size_t, const helper::Measurement& one) { *measured = one; },
      [this, measured, volume = std::move(volume),
       done = std::move(done)](const Status& ran) mutable {
        if (!ran.ok()) return done(ran);
        Record(volume.path(), *measured);
        const Measurement& now = known_[volume.path()];
        if (now.error != 0) {
          return done(Status(Code::kFailedPrecondition,
                             "cannot read " + volume.path() + ": " + std::strerror(now.error)));
        }
        *volume.mutable_size() = now.size;
        done(std::move(volume));
      });
}

}  // namespace swarm::volumes
