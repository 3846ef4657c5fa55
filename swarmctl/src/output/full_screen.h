// The whole of a terminal, for a command that draws it again and again and reads keys.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "swarm/runtime.h"

namespace swarm::ctl {

// Threading: one thread. The terminal is as it was before once this object is gone.
class FullScreen {
 public:
  struct Size {
    std::size_t rows = 24;
    std::size_t columns = 80;
  };

  virtual ~FullScreen() = default;
  virtual Size size() const = 0;
  // In place of what was there. A line may have the escape sequences for bold and reversed text.
  virtual void Draw(const std::vector<std::string>& lines) = 0;
  // The keys typed within `patience`, as the terminal sends them. It returns earlier, with no keys,
  // when the size changes. Nothing: the program is to end.
  virtual std::optional<std::string> Keys(Duration patience) = 0;
};

}  // namespace swarm::ctl
