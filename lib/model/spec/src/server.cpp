#include "service/server.h"

#include "constraint/readiness.h"
#include "domains/label.h"

namespace swarm::services {

bool LooksLikeServer(const ::docker::swarmkit::v1::ServiceSpec& spec) {
  return !spec.endpoint().ports().empty() || domains::LabelOf(spec) != nullptr ||
         constraint::HasHealthCheck(spec.task());
}

}  // namespace swarm::services
