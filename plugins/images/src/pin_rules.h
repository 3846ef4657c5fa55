// The rules for when a service keeps the digest of its tag, and when the tag is resolved again. A
// "pin" records that digest for one scope: an image name, a count of forced updates and a job
// iteration.
// Threading: [any]; pure functions.
#pragma once

#include "model/service.h"
#include "protocol.h"
#include "swarm/store.h"

namespace swarm::image_sharing {

// Whether the pin has a digest for all nodes or for some node.
bool HasDigest(const api::ImagePin& pin);
// Returns whether any node resolves a tag for each task, as a Docker Engine does.
bool HasNodeWithoutPins(const Reader& reader);

// Returns the service's stored pins, brought up to date. The pin of the service's current version
// comes first. A restart keeps the digest. A changed image name and a renewal
// (service/image_renewal.h) begin without one. A new service and a job's run get the digest that
// their stack runs under the same tag. A rollback gets the digest of the version that it returns
// to.
api::ImagePins CurrentPins(const Reader& reader, const pb::Service& service);

// Like the first of CurrentPins, but without digests if a job's next run will resolve the tag.
api::ImagePin PinOfNextTask(const Reader& reader, const pb::Service& service);

// Returns whether a task of the service, or the service itself, resolves a tag that has no pin yet
// at its registry. Otherwise it takes the image that the cluster or its Docker Engine has.
bool PullsTag(const model::Workload& task, const pb::Service& service);

// Returns the task's pin. Adds a pin without digests if there is none.
api::ImagePin& PinOf(const Task& task, api::ImagePins* pins);

}  // namespace swarm::image_sharing
