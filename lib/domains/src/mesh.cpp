#include "domains/mesh.h"

namespace swarm::domains {

std::uint16_t MeshPortOf(const docker::swarmkit::v1::Service& service, std::uint16_t target) {
  for (const auto& port : service.endpoint().ports()) {
    if (port.name() == "swarm.domain" && port.target_port() == target) {
      return static_cast<std::uint16_t>(port.published_port());
    }
  }
  return 0;
}

}  // namespace swarm::domains
