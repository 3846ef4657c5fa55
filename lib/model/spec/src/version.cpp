#include "service/version.h"

#include <utility>

#include "domains/protection.h"
#include "mesh/ports.h"
#include "model/options.h"

namespace swarm::services {
namespace {

// Earlier releases chose mesh ports without recording how the service's domains were protected.
// Record that before the specification changes. Otherwise a later leader could not tell that the
// change protects a site that was open, and needs new ports.
void RecordProtectionOfPorts(::docker::swarmkit::v1::Service* service) {
  if (mesh::MeshPortsOf(service->endpoint()).empty() ||
      domains::ProtectionOfPorts(service->endpoint()))
    return;
  domains::SetProtectionOfPorts(domains::ProtectionOf(service->spec()),
                                service->mutable_endpoint());
}

// Being stopped is no part of a version, so no rollback stops a service.
void ForgetEarlierStop(::docker::swarmkit::v1::Service* service) {
  option::kStopped.Erase(service->mutable_previous_spec()->mutable_annotations()->mutable_labels());
}

}  // namespace

void BeginVersion(::docker::swarmkit::v1::ServiceSpec spec,
                  ::docker::swarmkit::v1::Service* service) {
  RecordProtectionOfPorts(service);
  *service->mutable_previous_spec() = std::move(*service->mutable_spec());
  ForgetEarlierStop(service);
  if (service->has_spec_version()) {
    *service->mutable_previous_spec_version() = service->spec_version();
  } else {
    service->clear_previous_spec_version();
  }
  *service->mutable_spec() = std::move(spec);
  *service->mutable_spec_version() = service->meta().version();
  service->clear_update_status();
}

void SwapVersions(::docker::swarmkit::v1::Service* service) {
  RecordProtectionOfPorts(service);
  service->mutable_spec()->Swap(service->mutable_previous_spec());
  ForgetEarlierStop(service);
  const bool had_version = service->has_spec_version();
  const bool had_previous = service->has_previous_spec_version();
  service->mutable_spec_version()->Swap(service->mutable_previous_spec_version());
  if (!had_version) service->clear_previous_spec_version();
  if (!had_previous) service->clear_spec_version();
}

}  // namespace swarm::services
