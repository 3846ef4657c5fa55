#include "service/version.h"

#include <utility>

namespace swarm::services {

void BeginVersion(::docker::swarmkit::v1::ServiceSpec spec,
                  ::docker::swarmkit::v1::Service* service) {
  *service->mutable_previous_spec() = std::move(*service->mutable_spec());
  if (service->has_spec_version()) {
    *service->mutable_previous_spec_version() = service->spec_version();
  } else {
    service->clear_previous_spec_version();
  }
  *service->mutable_spec() = std::move(spec);
  *service->mutable_spec_version() = service->meta().version();
  service->clear_update_status();
}

}  // namespace swarm::services
