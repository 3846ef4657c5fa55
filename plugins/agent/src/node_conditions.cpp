#include "node_conditions.h"

#include <algorithm>
#include <chrono>

#include "base/status_text.h"
#include "conditions/faults.h"

namespace swarm::agent {

void NodeConditions::Set(const void* source, std::string_view name, std::string message) noexcept {
  const std::lock_guard lock(mutex_);
  DropExpired();
  const auto own = std::ranges::find_if(
      raised_, [&](const Raised& one) { return one.source == source && one.name == name; });
  const bool known = own != raised_.end();
  if (message.empty()) {
    const std::chrono::minutes linger(name == conditions::kHelperHung ? 1 : 0);
    if (known) own->until = std::min(own->until, clock_.SteadyNow() + linger);
  } else if (!known || own->until != SteadyTime::max()) {
    if (known) raised_.erase(own);
    raised_.push_back({source, std::string(name),
                       base::StatusText(message, conditions::kLongestMessage), SteadyTime::max()});
  }
}

conditions::Messages NodeConditions::Read() {
  const std::lock_guard lock(mutex_);
  DropExpired();
  conditions::Messages out;
  for (const Raised& one : raised_) out.emplace(one.name, one.message);
  return out;
}

conditions::Faults NodeConditions::OwnFaults() noexcept {
  const std::lock_guard lock(mutex_);
  return own_faults_;
}

void NodeConditions::SetOwnFaults(conditions::Faults faults) {
  const std::lock_guard lock(mutex_);
  own_faults_ = std::move(faults);
}

void NodeConditions::DropExpired() {
  std::erase_if(raised_,
                [now = clock_.SteadyNow()](const Raised& one) { return one.until <= now; });
}

}  // namespace swarm::agent
