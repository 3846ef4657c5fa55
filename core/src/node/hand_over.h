// Lets a manager stop without failing the calls that only the leader answers.
#pragma once

#include <memory>

#include "rpc/forwarding/forwarder.h"
#include "swarm/consensus.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::node {

// Every wait has a timeout, after which the manager continues to stop.
// Threading: everything runs on `loop`, including the callbacks.
class HandOver {
 public:
  // The references must stay valid until the last `done` has run.
  HandOver(Loop& loop, const Clock& clock, Logger logger, rpc::Forwarder& calls,
           Consensus& consensus);

  // Hands leadership to another manager, if this manager leads and can reach another. New calls are
  // held, and calls in progress are answered first. The held calls then go to the new leader.
  void GiveUpLeadership(Function<void()> done);
  // Starts to refuse new calls after a short while, and then waits until the earlier calls are
  // answered.
  void Drain(Function<void()> done);

 private:
  bool CanReachOtherManager() const;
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
