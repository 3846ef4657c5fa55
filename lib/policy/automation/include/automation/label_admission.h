// Refuses to store a service whose labels a component could not act on.
#pragma once

#include <functional>
#include <utility>

#include "automation/min_defaults.h"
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

  // Nothing is refused in a cluster whose set of defaults has a number below `min_defaults`.
  explicit LabelAdmission(CheckSpec check, int min_defaults = 1)
      : check_(std::move(check)), min_defaults_(min_defaults) {}

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  Status Check(const ServiceRequest& request) noexcept override {
    const Status status = check_(request.spec);
    if (status.ok() || !HasDefaults(request.objects, min_defaults_)) return Status::Ok();
    const bool old = request.stored != nullptr && check_(*request.stored) == status;
    return old ? Status::Ok() : status;
  }

 private:
  const CheckSpec check_;
  const int min_defaults_;
};

}  // namespace swarm::automation
