// Whether this node belongs to a cluster, and how a person changes that while the node runs.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/status.h"

namespace swarm {

enum class Standing : unsigned char {
  kOutside,   // it has left its cluster, and waits to be told what to do
  kLocked,    // its manager needs the cluster's unlock key to start
  kEntering,  // it starts: it founds or joins a cluster, or comes back to its own
  kWorker,
  kManager,
};

struct Entrance {
  std::string address;  // of a manager; empty: found a new cluster
  std::string token;
  bool auto_lock = false;  // of a new cluster
};

// Plugins get it from Gateway. While one that runs as long as the node has it, a node that is
// locked or outside waits for a decision; without one it ends. Threading: [any]. Each `done` runs
// once, on any thread.
class SWARM_EXPORT Membership {
 public:
  struct Now {
    Standing standing = Standing::kEntering;
    std::string node_id;  // empty while it is none of a cluster
    std::string why;      // what the node said when it began to wait
    // The IP address at which other nodes reach this one; empty while it is in no cluster.
    std::string address = {};
    // The node id and "host:port" of each manager that this node knows. An id may be empty.
    std::vector<std::pair<std::string, std::string>> managers = {};
  };

  virtual ~Membership();
  virtual Now Look() const noexcept = 0;
  // Calls `done` once the node is ready, or with what was wrong; it then goes on waiting. If its
  // manager fails to start, that is Aborted, and the plugins are created again as after Leave.
  // FailedPrecondition unless it is outside; Unavailable while it stops.
  virtual void Enter(Entrance how, Function<void(Status)> done) noexcept = 0;
  // Like Enter, for a locked node; a wrong key leaves it locked. `key`: SWMKEY-1-...
  virtual void Unlock(std::string key, Function<void(Status)> done) noexcept = 0;
  // Removes this node's tasks and its membership; the other members are not asked. A manager's log
  // and keys, and so the cluster's secrets, are kept below "replaced" in the state folder.
  // Calls `done` when that is so. Soon after, all plugins are stopped, and those of the node's
  // scope are created again, outside.
  virtual void Leave(Function<void(Status)> done) noexcept = 0;
};

}  // namespace swarm
