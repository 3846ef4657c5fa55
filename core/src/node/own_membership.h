// Shows the node's membership to other threads, and passes their requests to the node's loop.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <utility>

#include "node/membership_state.h"

namespace swarm::node {

// Threading: [any].
class OwnMembership final : public Membership {
 public:
  explicit OwnMembership(std::function<void(RequestPtr)> submit) : submit_(std::move(submit)) {}

  Now Look() const noexcept override {
    const std::lock_guard lock(mutex_);
    return now_;
  }
  void Enter(Entrance how, Function<void(Status)> done) noexcept override {
    MembershipRequest request{
        how.address.empty() ? MembershipRequest::kInit : MembershipRequest::kJoin, std::move(done),
        how.address, how.token};
    request.options.set_auto_lock(how.auto_lock);
    request.may_redirect = false;  // the SDK promises a refusal unless the node is outside
    Submit(std::move(request));
  }
  void Unlock(std::string key, Function<void(Status)> done) noexcept override {
    Submit({MembershipRequest::kUnlock, std::move(done), "", std::move(key)});
  }
  void Leave(Function<void(Status)> done) noexcept override {
    Submit({MembershipRequest::kLeave, std::move(done)});
  }

  void Submit(MembershipRequest request) {
    submit_(std::make_shared<MembershipRequest>(std::move(request)));
  }
  // Returns whether the node is outside a cluster, locked, entering, a worker or a manager. Every
  // local call reads this, so it takes no lock.
  Standing standing() const { return standing_; }
  void Set(Now now) {
    const std::lock_guard lock(mutex_);
    standing_ = now.standing;
    now_ = std::move(now);
  }
  // Records that a plugin has obtained this object, and so may make requests.
  void Use() { used_ = true; }
  bool used() const { return used_; }

 private:
  const std::function<void(RequestPtr)> submit_;
  std::atomic<Standing> standing_ = Standing::kEntering;
  std::atomic<bool> used_ = false;
  mutable std::mutex mutex_;
  Now now_;  // guarded by mutex_
};

}  // namespace swarm::node
