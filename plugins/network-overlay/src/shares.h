// A number of places for what tasks have under way at once. Each task gets only a part of them, so
// that one task cannot keep the others waiting.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

namespace swarm::network_overlay {

// Threading: one user at a time.
class Shares {
 public:
  Shares(std::size_t all, std::size_t of_each);

  // Null: none is free for `task`. The place is free again when the last copy is destroyed, which
  // may be after this object.
  std::shared_ptr<void> Take(const std::string& task);

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

}  // namespace swarm::network_overlay
