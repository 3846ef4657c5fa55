// A full-screen terminal, for a command that redraws the screen and reads keys.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "swarm/runtime.h"

namespace swarm::ctl {

// Threading: one thread. The destructor restores the terminal.
class FullScreen {
 public:
  struct Size {
    std::size_t rows = 24;
    std::size_t columns = 80;
  };

  virtual ~FullScreen() = default;
  virtual Size size() const = 0;
  // Replaces the screen's content. A line may have the escape sequences for bold and reversed text.
  virtual void Draw(const std::vector<std::string>& lines) = 0;
  // Returns the keys typed within `patience`, as the terminal sends them. Returns early, with no
  // keys, when the size changes. Returns nullopt if the program should exit.
  virtual std::optional<std::string> Keys(Duration patience) = 0;
};

}  // namespace swarm::ctl
