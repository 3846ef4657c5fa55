// Lists the cluster's images, and chooses the images that `rm` and `prune` remove.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "catalog.h"
#include "directory.h"

namespace swarm::image_sharing {

// Returns one image per name and digest, with the nodes that have it.
std::vector<api::Image> ListAll(const Catalog& catalog, const Directory& directory);

struct Removal {
  std::vector<std::string> withdrawn;             // names that leave the catalog
  std::map<std::string, api::ImageOrder> orders;  // by node
};

Result<Removal> PlanRemove(const api::RemoveImageRequest& request, const Catalog& catalog,
                           const Directory& directory, const Reader& reader);
Removal PlanPrune(const api::PruneImagesRequest& request, const Catalog& catalog,
                  const Directory& directory, const Reader& reader);
// Plans to remove the unneeded images that these nodes have put into their Docker Engines.
Removal PlanEnginePrune(const std::vector<std::string>& nodes, const Reader& reader);

// Returns the full names of the images of a node's tasks, each with one task that uses it.
std::map<std::string, TaskPtr> ImagesOfTasks(const std::string& node, const Reader& reader);

// Plans to remove the copies of projects' files that no service or kept release needs, and that
// were in `unused` already. A deployment needs that delay between loading and using a copy.
// Updates `unused`.
Removal PlanUnusedCopies(const Catalog& catalog, const Directory& directory, const Reader& reader,
                         std::set<std::string>* unused);

// Plans to remove the oldest tag in the catalog (the images that were loaded from archives) that no
// service or retained release needs. It considers a tag only if a newer tag of the same repository
// is still needed, and never the newest build of a name.
Removal PlanOldestTag(const Catalog& catalog, const Directory& directory, const Reader& reader);

}  // namespace swarm::image_sharing
