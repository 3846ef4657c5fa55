// Which of the project's files a rollback delivers to the volumes that began as copies.
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <string>

#include "rollout/history.h"
#include "rollout/plan.h"

namespace swarm::rollout {

// The images with the project's files, by the name of the volume that gets them.
using VolumeCopies = std::map<std::string, std::string>;

// Returns the copy that each volume had in `target`. Services that share a volume may name
// different copies, because a deployment need not include them all. The copy that was delivered
// last counts.
VolumeCopies CopiesOfRelease(const Release& target, const Releases& history);

// Makes the step's service deliver `copies`. `services` are the cluster's services now.
void RestoreCopies(const VolumeCopies& copies, const Services& services, ServiceStep* step);

// Returns whether a volume gets other files when a service returns to `then`. `undone` may be null.
bool RedeliversFiles(const Release* undone, const pb::ServiceSpec& then);

}  // namespace swarm::rollout
