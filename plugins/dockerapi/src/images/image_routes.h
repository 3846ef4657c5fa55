// The routes of /images on a node without an engine. They apply only while ServesStoredImages is
// true.
#pragma once

#include "images/stored_image.h"

namespace swarm::dockerapi {

// image_views.cpp
AsyncResponse ListStoredImages(Api& api, const Call& call);
AsyncResponse InspectStoredImage(Api& api, const Call& call);
AsyncResponse GetImageHistory(Api& api, const Call& call);
// Sets Images and LayersSize of the answer to GET /system/df.
Async<Status> AddImageUsage(Api& api, Json* usage);

// image_transfers.cpp
AsyncResponse PullImage(Api& api, const Call& call);
AsyncResponse LoadImages(Api& api, const Call& call);
AsyncResponse SaveImage(Api& api, const Call& call);

// image_names.cpp
AsyncResponse TagImage(Api& api, const Call& call);
AsyncResponse RemoveStoredImage(Api& api, const Call& call);
AsyncResponse PruneStoredImages(Api& api, const Call& call);
// Joins the repository in the query parameter `key` with the parameter `tag`, which may be a digest
// or empty.
std::string ReferenceInQuery(const Request& request, std::string_view key);

}  // namespace swarm::dockerapi
