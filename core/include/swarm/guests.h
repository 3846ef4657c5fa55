// Whole workers inside this process, beside its own node: for machines on which swarmd does not run
// itself, such as Docker Engines that are only known by their addresses. To the managers they are
// nodes like all others.
#pragma once

#include <memory>
#include <string>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/status.h"

namespace swarm {

// Threading: [any]. Destroyed after its end, and on none of its callbacks.
class SWARM_EXPORT Guest {
 public:
  virtual ~Guest();
  // Its node's ID in the cluster; empty before it has joined.
  virtual std::string node_id() const noexcept = 0;
  // Once. `leaves`: its tasks are removed. Otherwise they keep running, and the next guest for the
  // same node finds them again. `done` runs on any thread.
  virtual void End(bool leaves, Function<void()> done) noexcept = 0;
};

struct GuestOptions {
  // What a configuration file of swarmd says, in YAML or JSON. The join address does not matter: a
  // guest reaches the cluster as this node does. On a worker, which cannot speak for others, its
  // certificate is in its state folder already.
  std::string config;
  // The node that it goes on as, wherever that was run before. Empty: the one in its state folder,
  // or a new one.
  std::string node_id;
  // "ip:port", which the cluster shows as the node's; empty: this node's. Only for a manager.
  std::string address;
};

// Both may come on any thread, and must not block.
struct GuestEvents {
  // It has a session with a manager for the first time.
  Function<void()> ready;
  // It has ended by itself; the error says why. It still is to be ended and destroyed.
  Function<void(Status)> ended;
};

// Plugins get it from Gateway, for the scope kManager and for a WorkerDuty (swarm/worker_duty.h). A
// guest ends before these do. Threading: [any].
class SWARM_EXPORT Guests {
 public:
  virtual ~Guests();
  // A guest does not listen, and does not become a manager. InvalidArgument names all that is wrong
  // with its configuration. [blocking]
  virtual Result<std::unique_ptr<Guest>> Start(const GuestOptions& options,
                                               GuestEvents events) noexcept = 0;
};

}  // namespace swarm
