// A *renewal* is a service's request for the image that its tag stands for now. Without one, a
// service keeps its digest through every restart. It travels in option::kImageRenewal.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <optional>

#include "model/service.h"

namespace swarm::services {

enum class ImageOrigin : std::uint8_t {
  kNode,      // the image that the cluster or the node's Docker Engine has, if there is one
  kRegistry,  // a pull
};

struct ImageRenewal {
  ImageOrigin origin;
  WallTime at;
};

// Returns the last renewal, if there has been one.
std::optional<ImageRenewal> RenewalOf(const model::Workload& service);

// Records a new renewal. It takes effect with a job's next run, or with the tasks of a forced
// update or of a changed image name.
void AskForRenewal(ImageRenewal renewal, pb::ServiceSpec* spec);

// Returns whether the update makes a service resolve its unchanged tag again.
bool RenewsImage(const pb::ServiceSpec& before, const pb::ServiceSpec& after);

}  // namespace swarm::services
