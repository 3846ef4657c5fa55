#include "shares.h"

#include <map>

namespace swarm::network_overlay {

struct Shares::State {
  const std::size_t all;
  const std::size_t of_each;
  std::size_t taken = 0;
  // The number of shares that each task holds. A task that holds no share has no entry.
  std::map<std::string, std::size_t> taken_by{};
};

Shares::Shares(std::size_t all, std::size_t of_each)
    : state_(std::make_shared<State>(State{all, of_each})) {}

std::shared_ptr<void> Shares::Take(const std::string& task) {
  if (state_->taken >= state_->all) return nullptr;
  const auto own = state_->taken_by.try_emplace(task, 0).first;
  if (own->second >= state_->of_each) return nullptr;
  ++own->second;
  ++state_->taken;
  return {state_.get(), [state = state_, own](void*) {
            --state->taken;
            if (--own->second == 0) state->taken_by.erase(own);
          }};
}

}  // namespace swarm::network_overlay
