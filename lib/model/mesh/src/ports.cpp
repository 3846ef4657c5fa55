#include "mesh/ports.h"

#include <google/protobuf/unknown_field_set.h>

namespace swarm::mesh {
namespace {

// The field of Endpoint that holds the mesh ports. Its number is far from SwarmKit's own. The field
// is repeated, and each value has the target port in its upper 16 bits and the mesh port in its
// lower 16 bits. Field 1001 is taken by domains::ProtectionOfPorts.
constexpr int kField = 1000;
constexpr int kPortBits = 16;

}  // namespace

std::uint16_t MeshPortOf(const pb::Service& service, std::uint16_t target) {
  const MeshPorts ports = MeshPortsOf(service.endpoint());
  const auto found = ports.find(target);
  return found != ports.end() ? found->second : 0;
}

MeshPorts MeshPortsOf(const pb::Endpoint& endpoint) {
  MeshPorts out;
  const auto& fields = pb::Endpoint::GetReflection()->GetUnknownFields(endpoint);
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (field.number() != kField || field.type() != google::protobuf::UnknownField::TYPE_FIXED32) {
      continue;
    }
    out.emplace(static_cast<std::uint16_t>(field.fixed32() >> kPortBits),
                static_cast<std::uint16_t>(field.fixed32()));
  }
  return out;
}

void SetMeshPorts(const MeshPorts& ports, pb::Endpoint* endpoint) {
  if (ports == MeshPortsOf(*endpoint)) return;
  auto& fields = *pb::Endpoint::GetReflection()->MutableUnknownFields(endpoint);
  fields.DeleteByNumber(kField);
  for (const auto& [target, port] : ports) {
    fields.AddFixed32(kField, (std::uint32_t{target} << kPortBits) | port);
  }
}

}  // namespace swarm::mesh
