#include "service/server.h"

#include "domains/label.h"
#include "model/lifecycle.h"

namespace swarm::services {

bool LooksLikeServer(const ::docker::swarmkit::v1::ServiceSpec& spec) {
  return !spec.endpoint().ports().empty() || domains::LabelOf(spec) != nullptr ||
         model::HasHealthCheck(spec.task());
}

}  // namespace swarm::services
