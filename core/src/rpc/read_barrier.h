// Holds a call until a majority has confirmed that this manager still leads. A leader that was cut
// off or suspended may not know that it has been replaced, and would answer with stale data.
#pragma once

#include <memory>

#include "swarm/consensus.h"
#include "swarm/export.h"
#include "swarm/rpc.h"
#include "swarm/store.h"

namespace swarm::rpc {

// Threading: [any].
class SWARM_EXPORT ReadBarrier {
 public:
  explicit ReadBarrier(Runtime& runtime);
  ~ReadBarrier();

  // Both pointers must stay valid until the next call of Use. While they are null, calls pass
  // immediately.
  void Use(Store* store, Consensus* consensus);

  // Both return a handler that passes a call to `next` once leadership is confirmed.
  std::shared_ptr<UnaryHandler> Before(std::shared_ptr<UnaryHandler> next);
  std::shared_ptr<StreamHandler> Before(std::shared_ptr<StreamHandler> next);

 private:
  struct State;
  class Handler;

  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<State> state_;
};

}  // namespace swarm::rpc
