// Refuses a service whose domains could not be served, and one that would take the proxy's ports.
// Threading: [any].
#pragma once

#include "swarm/admission.h"
#include "swarm/function.h"
#include "swarm/provides.h"

namespace swarm::gateway {

class DomainAdmission final : public Provides<Admission> {
 public:
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  Status Check(const ServiceRequest& request) noexcept override;
};

}  // namespace swarm::gateway
