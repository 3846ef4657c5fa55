#include "images/image_routes.h"

namespace swarm::dockerapi {

Routes ImageRoutes() {
  static constexpr Route kRoutes[] = {
      {"GET", "/images/json", ListStoredImages, Needs::kAnyNode, ServesStoredImages},
      {"GET", "/images/{}/json", InspectStoredImage, Needs::kAnyNode, ServesStoredImages},
      {"GET", "/images/{}/history", GetImageHistory, Needs::kAnyNode, ServesStoredImages},
      {"GET", "/images/get", SaveImage, Needs::kAnyNode, ServesStoredImages},
      {"GET", "/images/{}/get", SaveImage, Needs::kAnyNode, ServesStoredImages},
      // `streams_body` is set so that `docker import` is refused without buffering its archive.
      {"POST", "/images/create", PullImage, Needs::kAnyNode, ServesStoredImages, true},
      {"POST", "/images/load", LoadImages, Needs::kAnyNode, ServesStoredImages, true},
      {"POST", "/images/{}/tag", TagImage, Needs::kAnyNode, ServesStoredImages},
      {"POST", "/images/prune", PruneStoredImages, Needs::kAnyNode, ServesStoredImages},
      {"DELETE", "/images/{}", RemoveStoredImage, Needs::kAnyNode, ServesStoredImages}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
