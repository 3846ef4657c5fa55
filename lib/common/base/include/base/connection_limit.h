// Keeps idle and unauthenticated connections from locking other clients out of a listener.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::base {

// At the limit, a new connection replaces the oldest connection of the host that has the most. So a
// host that opens thousands of connections displaces only its own.
//
// Threading: one thread at a time, which also applies to destroying tickets.
class ConnectionLimit {
 public:
  // A connection counts until its ticket is destroyed. A ticket may outlive this object.
  using Ticket = std::shared_ptr<void>;

  // `listener` is the listener's name in the log. The limit is `most`, or an eighth of the
  // process's limit on open files if that is lower.
  ConnectionLimit(std::string listener, std::size_t most, const Clock& clock, Logger logger);

  // Counts a new connection. If it is chosen to be replaced, a later call of Add runs `close`.
  [[nodiscard]] Ticket Add(const std::string& host, Function<void()> close);
  // Returns whether a further connection of this host would replace one of the host's own
  // connections.
  bool IsAtHostLimit(const std::string& host) const;

  // These two functions log at most ten lines in ten seconds, and no line twice in that period. The
  // next line says how many were suppressed.
  void LogRefusal(const std::string& host, const std::string& why);
  void LogAcceptFailure(const std::string& why);

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

}  // namespace swarm::base
