// The unit that collects the conditions (node faults, such as a full disk) that plugins raise.
// Threading: [any].
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "conditions/condition.h"
#include "conditions/faults.h"
#include "swarm/provides.h"

namespace swarm::agent {

class NodeConditions final : public Provides<conditions::Registry> {
 public:
  static Result<std::unique_ptr<NodeConditions>> Create(InstanceContext& context) {
    return std::make_unique<NodeConditions>(context.runtime().clock());
  }
  explicit NodeConditions(const Clock& clock) : clock_(clock) {}

  void Start(Function<void(Status)> done) noexcept override { done({}); }
  void Stop(Function<void()> done) noexcept override { done(); }
  void Set(const void* source, std::string_view name, std::string message) noexcept override;
  conditions::Faults OwnFaults() noexcept override;
  void SetOwnFaults(conditions::Faults faults);

  // Returns each active condition, with the message of its oldest source.
  conditions::Messages Read();

 private:
  struct Raised {
    const void* source;
    std::string name;
    std::string message;
    SteadyTime until;
  };
  void DropExpired();

  const Clock& clock_;
  std::mutex mutex_;
  std::vector<Raised> raised_;     // guarded by mutex_; the oldest first
  conditions::Faults own_faults_;  // guarded by mutex_
};

}  // namespace swarm::agent
