#include "node/own_membership.h"

namespace swarm::node {

Status NotInCluster() {
  return {Code::kUnavailable,
          "this node is in no cluster\nhint: `swarmctl init` founds one, and `swarmctl join "
          "ADDRESS TOKEN` joins one"};
}

Status ManagerLocked() {
  return {Code::kUnavailable,
          "this manager is locked\nhint: `swarmctl unlock` takes the cluster's unlock key"};
}

Membership::Now OwnMembership::Look() const noexcept {
  const std::lock_guard lock(mutex_);
  return now_;
}

void OwnMembership::Enter(Entrance how, Function<void(Status)> done) noexcept {
  carry_({Decision::kEnter, std::move(how), ""}, std::move(done));
}

void OwnMembership::Unlock(std::string key, Function<void(Status)> done) noexcept {
  carry_({Decision::kUnlock, {}, std::move(key)}, std::move(done));
}

void OwnMembership::Leave(Function<void(Status)> done) noexcept {
  carry_({Decision::kLeave, {}, ""}, std::move(done));
}

void OwnMembership::Set(Standing standing, std::string node_id, std::string why) {
  const std::lock_guard lock(mutex_);
  now_ = {standing, std::move(node_id), std::move(why)};
  standing_ = standing;
}

void OwnMembership::Use() {
  const std::lock_guard lock(mutex_);
  used_ = true;
}

bool OwnMembership::used() const {
  const std::lock_guard lock(mutex_);
  return used_;
}

}  // namespace swarm::node
