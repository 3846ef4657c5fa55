// Tells whether this node belongs to a cluster, and lets a plugin create, join, unlock or leave a
// cluster while the node runs.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/status.h"

namespace swarm {

// The node's state of membership.
enum class Standing : unsigned char {
  kOutside,   // the node has left its cluster, and waits for Enter
  kLocked,    // the node's manager needs the cluster's unlock key to start
  kEntering,  // the node is starting: it creates, joins or rejoins a cluster
  kWorker,
  kManager,
};

// The arguments of Membership::Enter.
struct Entrance {
  std::string address;  // the manager to join; if empty, a new cluster is created
  std::string token;
  bool auto_lock = false;  // applies only to a new cluster
};

// Gateway::membership returns this interface. Obtaining it has a side effect: once a plugin of the
// scope kNode has done so, a node that is locked or outside a cluster waits for Unlock or Enter
// instead of exiting. Threading: [any]. Each `done` runs once, on any thread.
class SWARM_EXPORT Membership {
 public:
  // A snapshot of the node's membership, which Look returns.
  struct Now {
    Standing standing = Standing::kEntering;
    std::string node_id;  // empty while the node is in no cluster
    std::string why;      // the reason that the node gave when it began to wait
    // The IP address at which other nodes reach this one; empty while it is in no cluster.
    std::string address = {};
    // The node id and "host:port" of each manager that this node knows. An id may be empty.
    std::vector<std::pair<std::string, std::string>> managers = {};
  };

  virtual ~Membership();
  virtual Now Look() const noexcept = 0;
  // Creates or joins a cluster. Calls `done` once the node is ready, or with an error, after which
  // the node keeps waiting. If the node's manager fails to start, the error is Aborted, and the
  // plugins are created again as after Leave. The error is FailedPrecondition unless the standing
  // is kOutside, and Unavailable while the node stops.
  virtual void Enter(Entrance how, Function<void(Status)> done) noexcept = 0;
  // Like Enter, for a locked node. `key` has the form "SWMKEY-1-...". After a wrong key the node
  // stays locked.
  virtual void Unlock(std::string key, Function<void(Status)> done) noexcept = 0;
  // Removes this node's tasks and leaves the cluster without asking the other members, then calls
  // `done`. A manager's log and keys, which include the cluster's secrets, are retained below
  // "replaced" in the state folder. Soon after `done`, all plugins are stopped, and those of the
  // scope kNode are created again with the standing kOutside.
  virtual void Leave(Function<void(Status)> done) noexcept = 0;
};

}  // namespace swarm
