#include "service/server.h"

#include "domains/label.h"
#include "reasons/readiness.h"

namespace swarm::services {

bool LooksLikeServer(const ::docker::swarmkit::v1::ServiceSpec& spec) {
  return !spec.endpoint().ports().empty() || domains::LabelOf(spec) != nullptr ||
         reasons::HasHealthCheck(spec.task());
}

}  // namespace swarm::services
