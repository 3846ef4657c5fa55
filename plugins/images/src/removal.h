// The list of the cluster's images, and the choice of those that `rm` and `prune` remove.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "catalog.h"
#include "directory.h"

namespace swarm::image_sharing {

// One for each name and digest, with its nodes.
std::vector<api::Image> ListAll(const Catalog& catalog, const Directory& directory);

struct Removal {
  std::vector<std::string> withdrawn;             // names that leave the catalog
  std::map<std::string, api::ImageOrder> orders;  // by node
};

Result<Removal> PlanRemove(const api::RemoveImageRequest& request, const Catalog& catalog,
                           const Directory& directory, const Reader& reader);
Removal PlanPrune(const api::PruneImagesRequest& request, const Catalog& catalog,
                  const Directory& directory, const Reader& reader);

// The full names of the images of a node's tasks, each with one of those tasks.
std::map<std::string, TaskPtr> ImagesOfTasks(const std::string& node, const Reader& reader);

// Removes the oldest loaded tag that no service or kept release needs, if they need a later tag of
// its repository.
Removal PlanOldestTag(const Catalog& catalog, const Directory& directory, const Reader& reader);

}  // namespace swarm::image_sharing
