// The calls, flags and messages about local volumes that several commands share. A "copy" is a
// volume's data on one node.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::ctl {

using ::swarmd::v1::ListLocalVolumesRequest;
using ::swarmd::v1::ListLocalVolumesResponse;
using ::swarmd::v1::LocalVolume;
using ::swarmd::v1::NodeVolume;

// Returns the whole list, joined from its parts.
Result<ListLocalVolumesResponse> ListLocalVolumes(Client& client,
                                                  const ListLocalVolumesRequest& request);

// These functions return the `node_id` for a request from a flag, or "" if it was not given. The
// node of an existing copy may have been removed, but the node for a new copy must exist.
Result<std::string> NodeOfCopy(Invocation& run, const std::string& flag);
Result<std::string> NodeForNewCopy(Invocation& run, const std::string& flag);
FlagSpec VolumeNodeFlag(std::string help, std::string name = "node");

// The hostname, or else the node's ID.
const std::string& HostOfCopy(const LocalVolume& copy);
// Whether the task mounts a named volume on its node's own disk.
bool MountsLocalVolume(const pb::TaskSpec& task);

// Prints `sentence` and the first few volumes to standard error. Prints nothing if `copies` is
// empty.
void NameDataLeft(Invocation& run, const std::string& sentence,
                  const std::vector<LocalVolume>& copies);

}  // namespace swarm::ctl
