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

// Holds `real` until the returned handle is destroyed or the lease ends. `real` may own objects of
// the plugin, whose destructors run the plugin's code, so it is never destroyed under the lock.
std::shared_ptr<void> Lease::Keep(std::shared_ptr<void> real) {
  void* const key = real.get();
  const auto release = [self = shared_from_this()](void* released) {
    std::unique_lock lock(self->mutex_);
    const auto removed = self->kept_.extract(released);
    lock.unlock();
  };
  const std::lock_guard lock(mutex_);
  kept_[key] = std::move(real);
  return {key, release};
}

void Lease::End() {
  if (before_end_) std::exchange(before_end_, nullptr)();
  loan_.End();
  std::unique_lock lock(mutex_);
  const auto removed = std::exchange(kept_, {});
  lock.unlock();
}

}  // namespace swarm::containment
