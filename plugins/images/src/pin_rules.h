// When a service keeps the digest of its tag, and when the tag is resolved again.
// Threading: [any]; pure functions.
#pragma once

#include "protocol.h"
#include "swarm/store.h"

namespace swarm::image_sharing {

// Whether the cluster pins tags at all.
bool PinsTags(const Reader& reader);
// Whether the image is named by a tag alone.
bool HasMovableTag(const pb::TaskSpec& task);

// The stored pins of the service, adapted to its present version. The first pin is that version's.
// A changed image, a forced update and a new run of a job begin without a digest. A rollback has
// the digest of the version that it returns to.
api::ImagePins CurrentPins(const Reader& reader, const pb::Service& service);

// Adds a pin without digests if there is none for the task.
api::ImagePin& PinOf(const Task& task, api::ImagePins* pins);

}  // namespace swarm::image_sharing
