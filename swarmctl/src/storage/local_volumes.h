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

inline constexpr const char* kLeaderWithoutVolumes =
    "the leader is a Docker Engine or an older swarmd, or its plugins.components lack "
    "{use: local-volumes}";

inline std::string LocalVolumesMethod(const std::string& name) {
  return "/swarmd.v1.LocalVolumes/" + name;
}
// Rewords the error of a leader that lacks the RPC service LocalVolumes. The code stays
// Unimplemented.
Status ExplainedVolumeError(const Status& error);

// Returns the whole list, joined from its parts.
Result<ListLocalVolumesResponse> ListLocalVolumes(Client& client,
                                                  const ListLocalVolumesRequest& request);

// Returns whether tasks wait for their local volumes, as they do with defaults 3 (`swarmctl cluster
// update --defaults`). Returns false if the cluster object cannot be read.
bool ClusterKeepsData(Client& client);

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
