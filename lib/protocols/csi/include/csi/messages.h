// Converts between SwarmKit's volume messages and CSI messages.
#pragma once

#include "csi/plugin.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::csi {

namespace pb = ::docker::swarmkit::v1;

wire::VolumeCapability CapabilityOf(const pb::VolumeAccessMode& mode);
wire::CreateVolumeRequest CreationOf(const pb::VolumeSpec& spec);
pb::VolumeInfo InfoOf(const wire::Volume& volume);
// Returns the node's CSI information, as the plugin `name` has described it.
pb::NodeCSIInfo NodeInfoOf(const std::string& name, const wire::NodeGetInfoResponse& response);

}  // namespace swarm::csi
