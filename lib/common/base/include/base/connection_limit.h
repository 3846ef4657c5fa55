// Keeps idle and unauthenticated connections from locking other clients out of a listener.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::base {

// At the limit, a new connection replaces the oldest one of the host that has the most. So whoever
// opens thousands closes only its own.
//
// Threading: one thread at a time, also for the tickets.
class ConnectionLimit {
 public:
  // The connection counts until its ticket is destroyed, which may be after this object.
  using Ticket = std::shared_ptr<void>;

  // `listener` names it in the log. If the process may open few files, the limit is lower than
  // `most`: one listener gets an eighth of them.
  ConnectionLimit(std::string listener, std::size_t most, const Clock& clock, Logger logger);

  // `close` runs inside a later call if this connection is the one to be replaced.
  [[nodiscard]] Ticket Add(const std::string& host, Function<void()> close);
  // Whether a further connection of this host would replace one of its own.
  bool HasItsShare(const std::string& host) const;

  // These write at most ten lines in ten seconds, and no two equal ones. The next line says how
  // many were left out.
  void LogRefusal(const std::string& host, const std::string& why);
  void LogAcceptFailure(const std::string& why);

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

}  // namespace swarm::base
