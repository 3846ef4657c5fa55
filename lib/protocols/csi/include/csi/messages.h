// The cluster's words for storage, in those of the plugins.
#pragma once

#include "csi/plugin.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::csi {

namespace pb = ::docker::swarmkit::v1;

// In a volume's publish context: the id under which the plugin was asked to attach it to the node.
// The node may be gone by the time of the detachment. The key is ours, and no plugin's business.
inline constexpr const char* kNodeIdKey = "swarm.csi-node-id";

wire::VolumeCapability CapabilityOf(const pb::VolumeAccessMode& mode);
wire::CreateVolumeRequest CreationOf(const pb::VolumeSpec& spec);
pb::VolumeInfo InfoOf(const wire::Volume& volume);
// Of the node, as the plugin `name` has described it.
pb::NodeCSIInfo NodeInfoOf(const std::string& name, const wire::NodeGetInfoResponse& response);

}  // namespace swarm::csi
