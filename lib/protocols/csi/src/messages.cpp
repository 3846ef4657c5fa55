#include "csi/messages.h"

namespace swarm::csi {
namespace {

using Mode = wire::VolumeCapability::AccessMode;

Mode::Mode ModeOf(const pb::VolumeAccessMode& mode) {
  const bool reads_only = mode.sharing() == pb::VolumeAccessMode::READ_ONLY;
  if (mode.scope() == pb::VolumeAccessMode::SINGLE_NODE) {
    return reads_only ? Mode::SINGLE_NODE_READER_ONLY : Mode::SINGLE_NODE_WRITER;
  }
  if (reads_only) return Mode::MULTI_NODE_READER_ONLY;
  if (mode.sharing() == pb::VolumeAccessMode::ALL) return Mode::MULTI_NODE_MULTI_WRITER;
  return Mode::MULTI_NODE_SINGLE_WRITER;
}

template <class From, class To>
void CopyTopologies(const From& from, To* to) {
  for (const auto& place : from) *to->Add()->mutable_segments() = place.segments();
}

}  // namespace

wire::VolumeCapability CapabilityOf(const pb::VolumeAccessMode& mode) {
  wire::VolumeCapability out;
  out.mutable_access_mode()->set_mode(ModeOf(mode));
  if (mode.has_block()) {
    out.mutable_block();
    return out;
  }
  auto* mount = out.mutable_mount();
  mount->set_fs_type(mode.mount().fs_type());
  for (const std::string& flag : mode.mount().mount_flags()) mount->add_mount_flags(flag);
  return out;
}

wire::CreateVolumeRequest CreationOf(const pb::VolumeSpec& spec) {
  wire::CreateVolumeRequest out;
  out.set_name(spec.annotations().name());
  *out.mutable_parameters() = spec.driver().options();
  *out.add_volume_capabilities() = CapabilityOf(spec.access_mode());
  if (spec.has_capacity_range()) {
    out.mutable_capacity_range()->set_required_bytes(spec.capacity_range().required_bytes());
    out.mutable_capacity_range()->set_limit_bytes(spec.capacity_range().limit_bytes());
  }
  if (spec.has_accessibilityrequirements()) {
    auto* places = out.mutable_accessibility_requirements();
    CopyTopologies(spec.accessibilityrequirements().requisite(), places->mutable_requisite());
    CopyTopologies(spec.accessibilityrequirements().preferred(), places->mutable_preferred());
  }
  return out;
}

pb::VolumeInfo InfoOf(const wire::Volume& volume) {
  pb::VolumeInfo out;
  out.set_volume_id(volume.volume_id());
  out.set_capacity_bytes(volume.capacity_bytes());
  *out.mutable_volume_context() = volume.volume_context();
  CopyTopologies(volume.accessible_topology(), out.mutable_accessible_topology());
  return out;
}

pb::NodeCSIInfo NodeInfoOf(const std::string& name, const wire::NodeGetInfoResponse& response) {
  pb::NodeCSIInfo out;
  out.set_plugin_name(name);
  out.set_node_id(response.node_id());
  out.set_max_volumes_per_node(response.max_volumes_per_node());
  if (response.has_accessible_topology()) {
    *out.mutable_accessible_topology()->mutable_segments() =
        response.accessible_topology().segments();
  }
  return out;
}

}  // namespace swarm::csi
