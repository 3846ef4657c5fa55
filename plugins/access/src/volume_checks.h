// What a deployer may do with local volumes.
#pragma once

#include <string>

#include "lookups.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::access {

// Returns PermissionDenied unless the caller may read, replace and delete the volume of this name
// on every node that has it.
Status CheckOwnVolume(Lookups& lookups, const std::string& name);
// Like CheckOwnVolume, and also refuses options and labels that reach beyond the caller's stacks.
Status CheckNewVolume(Lookups& lookups, const swarmd::v1::CreateLocalVolumeRequest& request);

// Returns PermissionDenied if the service newly asks, with the label swarm.volumes.near, to run
// near a volume that is not the caller's. `stored` may be null.
Status CheckNearLabel(const Lookups& lookups, const pb::ServiceSpec& spec,
                      const pb::ServiceSpec* stored);

// The first request of an import names the volume, and has been checked. Later requests must not
// name a volume.
Status CheckLaterImport(Payload* request);

}  // namespace swarm::access
