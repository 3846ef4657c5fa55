// Limits how many operations tasks have in progress at once. Each task gets only a share of the
// limit, so that one task cannot starve the others.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

namespace swarm::network_overlay {

// Threading: one user at a time.
class Shares {
 public:
  // `all` is the limit for all tasks together, and `of_each` the limit for one task.
  Shares(std::size_t all, std::size_t of_each);

  // Returns a token, or null if either limit is reached. The slot is freed when the token's last
  // copy is destroyed, which may be after this object.
  std::shared_ptr<void> Take(const std::string& task);

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

}  // namespace swarm::network_overlay
