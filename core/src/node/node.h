// The life of one node: identity, scopes, listeners, agent; from a checked configuration to ready,
// and back to nothing left.
//
//   started -> ready -> stopped -> closed
//
// ready: the agent has a session and, on a manager, the control API is served. closed: reported
// once, with the error that ended the node or OK after Stop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "config/config.h"
#include "host/host.h"
#include "node/listeners.h"
#include "rpc/router.h"
#include "swarm/ca.h"
#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/metrics.h"
#include "swarm/network.h"
#include "swarm/runtime.h"

namespace swarm::node {

class KeptSockets;

enum class StopMode : unsigned char {
  kAsConfigured,  // node.on_stop
  kDetach,        // tasks keep running and are found again by the next start
  kLeave,         // tasks are removed first
  kWithMachine,   // the machine shuts down: tasks are stopped first, and then as configured
};

struct NodeSetup {
  config::NodeConfig config;
  Runtime* runtime = nullptr;
  Network* network = nullptr;
  std::unique_ptr<Listeners> listeners;
  Logger logger;
  std::vector<pb::GenericResource> generic_resources;  // what config.node names, parsed
  // Called on the node's loop; must not destroy the node.
  Function<void()> on_ready;
  // Before on_closed, when a part that ran could not go on (swarm/fatal.h).
  Function<void()> on_fatal = nullptr;
  // What connections made from now on are to show; also on the node's loop.
  Function<void(std::shared_ptr<const Credentials>)> on_credentials = nullptr;
  Function<void(Status)> on_closed;
  // Before on_closed, when the node has left its cluster: it is to be made again, with the same
  // configuration.
  Function<void()> on_left = nullptr;
  // For the sockets of plugins that serve clients of their own; null: they end with the node.
  std::shared_ptr<KeptSockets> kept_sockets;
  // Finds the plugins of guests (swarm/guests.h); null: there can be none.
  config::FindPlugin guest_plugins = nullptr;
  config::StandardSet guest_standard;  // completes the guests' configurations
  // What guests run on; null: the node's.
  Runtime* guest_runtime = nullptr;
  // What operators watch; outlives the node.
  Metrics* metrics = &NoMetrics();
  // Others cannot reach it, so it stays a worker whatever the cluster says.
  bool only_worker = false;
  // The node is outside of any cluster, locked or in safe mode, and waits for a person; on the
  // node's loop.
  Function<void(const std::string& what_for)> on_waiting = nullptr;
  // With kWithMachine: how long the tasks may take to stop; on the node's loop.
  Function<void(Duration)> on_stopping_tasks = nullptr;
  // Answers Membership.CheckMachine, on the node's loop; null: the machine lacks nothing.
  Function<std::vector<std::string>(std::int64_t clock)> check_machine = nullptr;
};

// Threading: [any] but construction and destruction. Destroyed after on_closed, or before Start.
class SWARM_EXPORT Node {
 public:
  // FailedPrecondition, a line each, when the configured plugins do not fit together.
  static Result<std::unique_ptr<Node>> Make(NodeSetup setup);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // FailedPrecondition "node: already started" the second time.
  Status Start();
  // Begins to stop; on_closed tells when it has. FailedPrecondition "node: not started".
  Status Stop(StopMode mode = StopMode::kAsConfigured);

  // Empty before it is a member of a cluster.
  std::string id() const;
  // Calls `done` on the node's loop: OK if the node can do its job, as a manager with a leader or
  // as a worker with a session; else what is in the way. Never after on_closed.
  void CheckReady(Function<void(Status)> done);

 private:
  class Life;
  explicit Node(std::shared_ptr<Life> life);
  std::shared_ptr<Life> life_;
};

}  // namespace swarm::node
