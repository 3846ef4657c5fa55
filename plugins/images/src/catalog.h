// What the names of loaded images mean. Each is an object of the cluster's store, so it outlasts
// leaders and restarts, and only managers can write it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "protocol.h"
#include "swarm/store.h"

namespace swarm::image_sharing {

inline constexpr const char* kImageKind = "image";

// By full name.
using Catalog = std::map<std::string, api::Image, std::less<>>;

// Leaves out objects that this plugin cannot have written.
Catalog ReadCatalog(const Reader& reader);
// `kind_id` is used if the store does not know the kind yet.
Status AddToCatalog(Transaction& tx, api::Image image, const std::string& kind_id);
Status RemoveFromCatalog(Transaction& tx, const std::vector<std::string>& names);

}  // namespace swarm::image_sharing
