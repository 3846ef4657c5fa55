// Queues the peers that have sent a TLS ClientHello and wait for the answer.
//
// After a restart of a manager, thousands of agents may connect at once, and each gives up after a
// few seconds. If they were served in order of arrival, each would be answered just as it gives up.
// So the newest peer is answered first, and no work is spent on a peer that has disconnected.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>

#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "tls/sockets.h"

namespace swarm::tls {

// Threading: everything on the IoThread.
class HelloQueue {
 public:
  struct Peer {
    Fd socket;
    std::string address;
    SteadyTime since;
  };
  // Called when a peer's socket is closed without an answer. `why` is Cancelled if the peer closed
  // it.
  using DroppedFn = Function<void(const std::string& address, const Status& why)>;

  HelloQueue(std::size_t capacity, Duration max_wait, DroppedFn dropped);
  // Returns a capacity that suffices for a large cluster, but leaves descriptors for other uses.
  static std::size_t DefaultCapacity();

  // If the queue is full, the oldest peer is dropped.
  void Add(Peer peer);
  // Returns the newest peer that is still connected, and drops peers that have waited too long.
  std::optional<Peer> Take(SteadyTime now);
  void Clear() { peers_.clear(); }
  bool empty() const { return peers_.empty(); }

 private:
  void DropOldest();

  const std::size_t capacity_;
  const Duration max_wait_;
  DroppedFn dropped_;
  std::deque<Peer> peers_;  // oldest first
};

}  // namespace swarm::tls
