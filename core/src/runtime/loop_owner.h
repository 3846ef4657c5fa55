// Remembers which plugin has made a loop, so that a loop that blocks or crashes can be traced to
// that plugin.
#pragma once

#include "swarm/export.h"

namespace swarm::runtime {

// While a LoopOwner exists, the loops that this thread creates belong to `plugin`. A loop's
// callbacks run with the loop's owner as the current owner.
class SWARM_EXPORT LoopOwner {
 public:
  // `plugin` may be null, and must last as long as the process.
  explicit LoopOwner(const char* plugin) noexcept;
  ~LoopOwner();
  LoopOwner(const LoopOwner&) = delete;
  LoopOwner& operator=(const LoopOwner&) = delete;

  static const char* Current() noexcept;

 private:
  const char* const outer_;
};

}  // namespace swarm::runtime
