// What the names of loaded images mean. Each is an object of the cluster's store, so it outlasts
// leaders and restarts, and only managers can write it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "backup/restore_record.h"
#include "protocol.h"
#include "swarm/problems.h"
#include "swarm/store.h"

namespace swarm::image_sharing {

inline constexpr const char* kImageKind = "image";

// By full name.
using Catalog = std::map<std::string, api::Image, std::less<>>;

// Leaves out objects that this plugin cannot have written.
Catalog ReadCatalog(const Reader& reader);
CheckFn UnreadableImages();
Status AddToCatalog(Transaction& tx, api::Image image);
// A forced log may be an old copy of the state folder, so for images it counts as a restore.
Status RecordForcedStart(Transaction& tx);
std::optional<backup::RestoreRecord> LastRestoreOrForcedStart(const Reader& reader);
// A name from before the `restore` leaves a tombstone, so that no node brings it back.
Status RemoveFromCatalog(Transaction& tx, const std::vector<std::string>& names,
                         const std::optional<backup::RestoreRecord>& restore);
// Whether the store may lack this image of a node only because it was loaded after the backup.
bool IsLostByRestore(const Reader& reader, const api::Image& image,
                     const std::optional<backup::RestoreRecord>& restore);

}  // namespace swarm::image_sharing
