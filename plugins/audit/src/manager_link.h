// What the node's audit log may use of its manager, while there is one.
#pragma once

#include <mutex>
#include <vector>

#include "swarm/consensus.h"
#include "swarm/store.h"

namespace swarm::audit {

// Threading: [any].
class ManagerLink {
 public:
  // Both are null when the manager stops. No call of the earlier ones is under way afterwards.
  void Set(Store* store, Consensus* consensus) {
    const std::lock_guard lock(mutex_);
    store_ = store;
    consensus_ = consensus;
  }
  // Null if the node is not a manager.
  ViewPtr Read() const {
    const std::lock_guard lock(mutex_);
    return store_ != nullptr ? store_->Read() : nullptr;
  }
  std::vector<Member> Members() const {
    const std::lock_guard lock(mutex_);
    return consensus_ != nullptr ? consensus_->Members() : std::vector<Member>();
  }

 private:
  mutable std::mutex mutex_;
  Store* store_ = nullptr;
  Consensus* consensus_ = nullptr;
};

}  // namespace swarm::audit
