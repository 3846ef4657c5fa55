// How plugins of this node learn of its membership, and change it.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <utility>

#include "swarm/membership.h"

namespace swarm::node {

// What a person has decided.
struct Decision {
  enum Kind : unsigned char { kEnter, kUnlock, kLeave, kStepDown };
  Kind kind;
  Entrance entrance = {};
  std::string unlock_key = {};
  std::string advertise = {};  // for kEnter, as ResolveAdvertised takes it; empty: detected
};

// What clients of the control socket hear in these two states.
Status NotInCluster();
Status ManagerLocked();

// Threading: [any].
class OwnMembership final : public Membership {
 public:
  using Carry = std::function<void(Decision, Function<void(Status)>)>;
  // `carry` hands a decision to the node.
  explicit OwnMembership(Carry carry) : carry_(std::move(carry)) {}

  Now Look() const noexcept override;
  void Enter(Entrance how, Function<void(Status)> done) noexcept override;
  void Unlock(std::string key, Function<void(Status)> done) noexcept override;
  void Leave(Function<void(Status)> done) noexcept override;

  void Decide(Decision decision, Function<void(Status)> done) {
    carry_(std::move(decision), std::move(done));
  }
  // As Look, without a lock.
  Standing standing() const { return standing_; }
  void Set(Standing standing, std::string node_id, std::string why = "");
  // Somebody can decide.
  void Use();
  bool used() const;

 private:
  const Carry carry_;
  std::atomic<Standing> standing_ = Standing::kEntering;
  mutable std::mutex mutex_;
  Now now_;            // guarded by mutex_
  bool used_ = false;  // guarded by mutex_
};

}  // namespace swarm::node
