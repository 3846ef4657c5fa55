#include "catalog.h"

#include <memory>
#include <utility>

#include "kit/records.h"
#include "swarm/times.h"

namespace swarm::image_sharing {
namespace {

constexpr const char* kForcedStartId = "forcedstart00000000000000";

// Hashes the name, because the store ignores case and tags are case-sensitive.
std::string RecordId(const std::string& name) { return KeyOf(name).substr(0, 25); }

// The key of a record is its ID.
constexpr kit::Records<api::Image> kLoadedImages(
    {.kind = kImageKind,
     .prefix = "image-",
     .description = "Images that were loaded from archives",
     .max_count = kit::kNoLimit,
     .id_of_kind = kit::DerivedId});

bool Unpack(const pb::Resource& record, api::Image* image) {
  return record.payload().UnpackTo(image) && IsWellFormed(*image) &&
         record.id() == RecordId(image->name());
}

}  // namespace

CheckFn UnreadableImages() { return kLoadedImages.Unreadable(); }

Catalog ReadCatalog(const Reader& reader) {
  Catalog out;
  const auto records = reader.Find<pb::Resource>(By::OfKind(kImageKind));
  if (!records.ok()) return out;
  for (const auto& record : *records) {
    api::Image image;
    if (Unpack(*record, &image)) out[image.name()] = image;
  }
  return out;
}

Status AddToCatalog(Transaction& tx, api::Image image) {
  const std::string id = RecordId(image.name());
  const auto old = tx.Get<pb::Resource>(id);
  // Keep named_at increasing: nodes use the newest image of a name, and managers' clocks may
  // differ.
  if (api::Image before; old && Unpack(*old, &before)) {
    const WallTime earliest = ToWallTime(before.named_at()) + Duration(1);
    if (ToWallTime(image.named_at()) < earliest) SetTimestamp(earliest, image.mutable_named_at());
  }
  image.set_loaded(true);
  image.clear_loaded_here();
  return kLoadedImages.Put(tx, id, image, {.id = id});
}

Status RecordForcedStart(Transaction& tx) {
  if (const auto old = tx.Get<pb::Resource>(kForcedStartId))
    return tx.Update(std::make_shared<pb::Resource>(*old));
  return kLoadedImages.PutEmpty(tx, "forced-start", {.id = kForcedStartId});
}

std::optional<backup::RestoreRecord> LastRestoreOrForcedStart(const Reader& reader) {
  const auto restore = backup::LastRestore(reader);
  const auto forced = reader.Get<pb::Resource>(kForcedStartId);
  if (!forced || (restore && restore->index >= forced->meta().version().index())) return restore;
  return backup::RestoreRecord{ToWallTime(forced->meta().updated_at()),
                               forced->meta().version().index()};
}

Status RemoveFromCatalog(Transaction& tx, const std::vector<std::string>& names,
                         const std::optional<backup::RestoreRecord>& restore) {
  for (const std::string& name : names) {
    const auto record = tx.Get<pb::Resource>(RecordId(name));
    if (!record) continue;
    api::Image image;
    if (restore && (!Unpack(*record, &image) || ToWallTime(image.named_at()) <= restore->time)) {
      // Leave an empty record as a tombstone.
      SWARM_RETURN_IF_ERROR(kLoadedImages.PutEmpty(tx, record->id()));
    } else {
      SWARM_RETURN_IF_ERROR(tx.Remove<pb::Resource>(record->id()));
    }
  }
  return Status::Ok();
}

bool IsLostByRestore(const Reader& reader, const api::Image& image,
                     const std::optional<backup::RestoreRecord>& restore) {
  const WallTime named_at = ToWallTime(image.named_at());
  if (!restore || !image.loaded() || image.name().empty() || !PinnedDigest(image.name()).empty() ||
      named_at > restore->time)
    return false;
  const auto record = reader.Get<pb::Resource>(RecordId(image.name()));
  if (!record) return true;
  api::Image known;
  // An empty record is a tombstone: the name was removed. If the tombstone came with the backup,
  // the image may have been loaded after the backup was made, and so counts as lost. A tombstone
  // that was written after the restore is final.
  if (!Unpack(*record, &known)) return record->meta().version().index() <= restore->index;
  return known.digest() != image.digest() && ToWallTime(known.named_at()) < named_at;
}

}  // namespace swarm::image_sharing
