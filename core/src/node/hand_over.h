// Lets a manager stop without failing the calls that only the leader answers.
#pragma once

#include <memory>

#include "rpc/forwarding/forwarder.h"
#include "swarm/consensus.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::node {

// Every wait has a limit, after which the stop goes on.
// Threading: everything on `loop`, also the callbacks.
class HandOver {
 public:
  // Everything is borrowed, and used until the last `done`.
  HandOver(Loop& loop, const Clock& clock, Logger logger, rpc::Forwarder& calls,
           Consensus& consensus);

  // If this manager leads and reaches another one: holds new calls, answers those that it has
  // begun, and lets another manager lead. The held calls then go there.
  void GiveUpLeadership(Function<void()> done);
  // Soon refuses new calls, and then waits until the earlier ones are answered.
  void Drain(Function<void()> done);

 private:
  bool ReachesAnother() const;
  void Transfer(Function<void()> done);
  void Await(Function<bool()> condition, SteadyTime limit, Function<void()> done);

  Loop& loop_;
  const Clock& clock_;
  const Logger logger_;
  rpc::Forwarder& calls_;
  Consensus& consensus_;
  std::unique_ptr<Timer> poll_;
};

}  // namespace swarm::node
