#include "collector.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "blobs.h"

namespace swarm::images {
namespace {

constexpr std::size_t kShortestId = 4;

bool HasId(const ImageInfo& info, const std::string& text) {
  if (text == info.digest || text == info.manifest) return true;
  const std::string digits = text.starts_with("sha256:") ? HexOf(text) : text;
  return digits.size() >= kShortestId && HexOf(info.id).starts_with(digits);
}

}  // namespace

std::shared_ptr<void> Collector::Pin(std::vector<std::string> keys) {
  const std::lock_guard sweeping(sweeping_);
  const std::lock_guard lock(mutex_);
  pinned_.insert(keys.begin(), keys.end());
  return {this, [keys = std::move(keys)](Collector* self) {
            const std::lock_guard guard(self->mutex_);
            for (const std::string& key : keys) self->pinned_.erase(self->pinned_.find(key));
          }};
}

std::uint64_t Collector::Sweep() {
  std::vector<std::string> folders;
  std::uint64_t bytes = 0;
  {
    const std::lock_guard sweeping(sweeping_);
    // Read the pins before the catalog. A new image enters the catalog before its pins end, so in
    // this order its files are found in at least one of the two.
    std::unique_lock lock(mutex_);
    std::set<std::string> needed(pinned_.begin(), pinned_.end());
    lock.unlock();
    needed.merge(catalog_.Needed());
    bytes = Blobs(disk_).KeepOnly(needed) + layers_.KeepOnly(needed, folders);
  }
  for (const std::string& folder : folders) {
    const Status removed = disk_.files().RemoveAll(folder);
    if (!removed.ok())
      options_.log("An unused layer stays until the next start: " + removed.message());
  }
  return bytes;
}

Result<Removed> Collector::Remove(const std::string& image, bool force) {
  const std::vector<ImageInfo> all = catalog_.List();
  const auto full_name = FullName(image);
  std::vector<ImageInfo> rows;
  const auto select = [&](auto matches) {
    std::copy_if(all.begin(), all.end(), std::back_inserter(rows), matches);
  };
  if (full_name.ok()) select([&](const ImageInfo& info) { return info.name == *full_name; });
  const std::string id = image.substr(image.find('@') + 1);
  if (rows.empty()) select([&](const ImageInfo& info) { return HasId(info, id); });
  if (rows.empty()) return Status(Code::kNotFound, "image " + Printable(image, 400) + " not found");
  if (std::any_of(rows.begin(), rows.end(),
                  [&](const ImageInfo& info) { return info.id != rows[0].id; })) {
    return Status(Code::kInvalidArgument,
                  "several images have an id that begins with " + image + "; give a longer prefix");
  }
  Removed removed;
  for (const ImageInfo& row : rows) {
    const auto same = [&](const ImageInfo& info) { return info.manifest == row.manifest; };
    if (std::count_if(all.begin(), all.end(), same) ==
        std::count_if(rows.begin(), rows.end(), same)) {
      const Status gone = catalog_.Remove(row.manifest, true, removed);
      if (gone.ok()) continue;
      if (!force || gone.code() != Code::kFailedPrecondition)
        return gone.WithContext("image " + image + " cannot be removed");
    }
    if (row.name.empty()) {
      if (std::ranges::count_if(all, same) > 1)
        SWARM_RETURN_IF_ERROR(catalog_.RemoveIndex(row.manifest, row.digest));
      continue;
    }
    SWARM_RETURN_IF_ERROR(catalog_.RemoveName(row.name));
    removed.names.push_back(row.name);
  }
  if (!removed.ids.empty() || rows[0].name.empty()) removed.bytes = Sweep();
  return removed;
}

Result<Removed> Collector::Prune(bool loaded) {
  Removed removed;
  for (const std::string& manifest : Unused(Duration::min())) {
    const Status gone = catalog_.Remove(manifest, loaded, removed);
    if (!gone.ok() && gone.code() != Code::kFailedPrecondition) return gone;
  }
  removed.bytes = Sweep();
  return removed;
}

void Collector::Collect(std::uint64_t incoming) {
  if (options_.collect_above_percent >= 100 || !IsAbove(options_.collect_above_percent, incoming))
    return;
  Removed removed;
  removed.bytes = Sweep();
  for (const std::string& manifest : Unused(options_.collect_unused_for)) {
    if (!IsAbove(options_.collect_down_to_percent, incoming)) break;
    if (catalog_.Remove(manifest, false, removed).ok()) removed.bytes += Sweep();
  }
  Report(removed);
}

bool Collector::CollectAll() {
  if (options_.collect_above_percent >= 100) return Sweep() > 0;
  const auto removed = Prune(false);
  if (removed.ok()) Report(*removed);
  return removed.ok() && removed->bytes > 0;
}

std::vector<std::string> Collector::Unused(Duration at_least) const {
  std::vector<ImageInfo> rows = catalog_.List();
  std::sort(rows.begin(), rows.end(), [](const ImageInfo& a, const ImageInfo& b) {
    return std::tuple(!a.name.empty(), a.last_used) < std::tuple(!b.name.empty(), b.last_used);
  });
  const WallTime now = clock_.Now();
  std::vector<std::string> out;
  for (const ImageInfo& row : rows) {
    if (row.tasks == 0 && now - row.last_used >= at_least) out.push_back(row.manifest);
  }
  return out;
}

bool Collector::IsAbove(unsigned percent, std::uint64_t incoming) const {
  const Disk::Space space = disk_.MeasureSpace();
  return space.reserve != 0 &&
         (space.used + incoming) * 100 > (space.used + space.available) * percent;
}

void Collector::Report(const Removed& removed) const {
  if (removed.ids.empty()) return;
  std::string names;
  for (const std::string& name : removed.names)
    names.append(names.empty() ? ": " : ", ").append(ShortName(name));
  options_.log("The disk is filling up, so unused images of " + Megabytes(removed.bytes) +
               " were removed" + Printable(names, 1000));
}

}  // namespace swarm::images
