#include "containment/lease.h"

#include <string>

namespace swarm::containment {

Status Lease::Ended() const {
  return {Code::kUnavailable, "the plugin " + std::string(run_->plugin()) + " has stopped"};
}

Status Lease::Health() const {
  SWARM_RETURN_IF_ERROR(run_->Health());
  return active() ? Status::Ok() : Ended();
}

std::shared_ptr<void> Lease::Keep(std::shared_ptr<void> real) {
  void* const key = real.get();
  const std::lock_guard lock(mutex_);
  kept_[key] = std::move(real);
  return {key, [self = shared_from_this()](void* released) {
            const std::lock_guard release_lock(self->mutex_);
            const auto removed = self->kept_.extract(released);
          }};
}

void Lease::End() {
  loan_.End();
  const std::lock_guard lock(mutex_);
  const auto removed = std::exchange(kept_, {});
}

}  // namespace swarm::containment
