// Refuses to store a service whose labels a component could not act on.
#pragma once

#include <functional>
#include <utility>

#include "swarm/admission.h"
#include "swarm/function.h"
#include "swarm/provides.h"

namespace swarm::automation {

// An error that the stored service already has is ignored, so that services from before the
// component was enabled can still be changed.
class LabelAdmission final : public Provides<Admission> {
 public:
  // Returns what is wrong with the labels of a spec. Called on any thread.
  using CheckSpec = std::function<Status(const pb::ServiceSpec& spec)>;

  explicit LabelAdmission(CheckSpec check) : check_(std::move(check)) {}

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  Status Check(const ServiceRequest& request) noexcept override {
    const Status status = check_(request.spec);
    if (status.ok()) return Status::Ok();
    const bool old = request.stored != nullptr && check_(*request.stored) == status;
    return old ? Status::Ok() : status;
  }

 private:
  const CheckSpec check_;
};

}  // namespace swarm::automation
