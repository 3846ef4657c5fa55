// The digests to which the plugin `images` has pinned the tags of services.
// Threading: [any].
#pragma once

#include <functional>
#include <string>

#include "kit/records.h"
#include "swarm/store.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::services {

// Keyed by service ID.
inline constexpr kit::Records<swarmd::v1::ImagePins> kImagePins(
    {.kind = "swarmd.image-pins",
     .prefix = "swarmd.image-pins.",
     .description = "The images to which the tags of services resolve",
     .max_count = kit::kNoLimit});

// A pin's scope identifies the tasks to which it applies: by image name, `force_update` and job
// iteration. Both functions return a pin with only these fields.
swarmd::v1::ImagePin PinScopeOf(const pb::Service& service);
swarmd::v1::ImagePin PinScopeOf(const Task& task);
bool SameScope(const swarmd::v1::ImagePin& a, const swarmd::v1::ImagePin& b);

// Returns the digest that the service's present version runs on all nodes, or "" if there is none
// yet.
std::string PinnedDigestOf(const Reader& reader, const pb::Service& service);

// Gives `restarted`, a forced update of `service`, the image that `service` runs. It is for writes
// that keep the service's previous specification, by which a renewal is otherwise recognized.
Status KeepPinnedImage(Transaction& tx, const pb::Service& service, const pb::Service& restarted);

// Calls `visit` for each pinned digest. The specification that it passes has only a name, and an
// image with both the tag and the digest.
void ForEachPinnedImage(const Reader& reader,
                        const std::function<void(const pb::ServiceSpec& spec)>& visit);

}  // namespace swarm::services
