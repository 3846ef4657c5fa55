// The catalog of loaded images, which came from an archive rather than from a registry, by name.
// Each entry is an object in the cluster's store, so it survives leader changes and restarts, and
// only managers can write it.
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

// Keyed by full name.
using Catalog = std::map<std::string, api::Image, std::less<>>;

// Reads the catalog, skipping objects that this plugin cannot have written.
Catalog ReadCatalog(const Reader& reader);
CheckFn UnreadableImages();
Status AddToCatalog(Transaction& tx, api::Image image);
// Records a start with --force-new-cluster. Its Raft log may come from an old copy of the state
// folder, so for images it counts as a restore.
Status RecordForcedStart(Transaction& tx);
std::optional<backup::RestoreRecord> LastRestoreOrForcedStart(const Reader& reader);
// Removes names. A name from before the `restore` leaves a tombstone (an empty record). Otherwise
// IsLostByRestore would bring the name back from a node that still has the image.
Status RemoveFromCatalog(Transaction& tx, const std::vector<std::string>& names,
                         const std::optional<backup::RestoreRecord>& restore);
// Returns whether a node's image may be missing from the catalog only because it was loaded after
// the restored backup was made.
bool IsLostByRestore(const Reader& reader, const api::Image& image,
                     const std::optional<backup::RestoreRecord>& restore);

}  // namespace swarm::image_sharing
