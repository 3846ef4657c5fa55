// A node's side of the dispatcher protocol: it holds a session with a manager, receives tasks
// through it and reports their status. Scope instance: one process may run many.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/executor.h"
#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/plugin.h"
#include "swarm/rpc.h"

namespace swarm {

struct Peer {
  std::string node_id;
  std::string address;
  friend bool operator==(const Peer&, const Peer&) = default;
};

// The managers an agent may talk to. The core implements it.
// Threading: [any].
class SWARM_EXPORT ManagerSource {
 public:
  virtual ~ManagerSource();
  // A channel to a manager, to this node's own if it has one. Null if none is known.
  virtual std::shared_ptr<Channel> Select() noexcept = 0;
  // Says how a call on a channel from Select went. Select prefers managers that did well.
  virtual void Report(const std::shared_ptr<Channel>& channel, bool good) noexcept = 0;
  // Sets the complete list that a manager has sent. It is never empty.
  virtual void SetManagers(std::vector<Peer> managers) noexcept = 0;
  // A channel to this node's own manager. Null while the node is not one.
  virtual std::shared_ptr<Channel> Local() noexcept { return nullptr; }
  // A manager on another node, which the caller dials itself; one that did well is more likely.
  // Nothing if none is known. Say with ReportRemote how it went.
  virtual std::optional<Peer> PickRemote() noexcept { return std::nullopt; }
  virtual void ReportRemote(const Peer&, bool /*good*/) noexcept {}
  // While a channel from Select exists, calls `suspect` on any thread whenever ReportRemote says
  // that its manager does badly. A machine that is off closes no connection.
  virtual void OnSuspicion(const std::shared_ptr<Channel>&,
                           const std::function<void()>& /*suspect*/) noexcept {}
};

// What the agent tells the node. Threading: called on the agent's loop, so it must not block.
class SWARM_EXPORT AgentEvents {
 public:
  virtual ~AgentEvents();
  // A session has been opened.
  virtual void OnSession() noexcept = 0;
  // A session has ended or could not be opened.
  virtual void OnSessionEnd(const Status&) noexcept {}
  // The node object has changed, other than in its status or meta.
  virtual void OnNode(const pb::Node& node) noexcept = 0;
  // The roots that the cluster trusts have changed.
  virtual void OnRootCa(const std::string& roots_pem) noexcept = 0;
};

// How an instance of the agent differs from others.
struct AgentParameters final : InstanceParameters {
  std::string node_id;
  std::string hostname;   // empty: the executor chooses one
  std::string state_dir;  // created if it is absent; empty: the agent stores nothing
  std::shared_ptr<ManagerSource> managers;
  std::shared_ptr<AgentEvents> events;
  pb::NodeTLSInfo tls_info;
  // Resources of this node besides those that the executors describe.
  std::vector<pb::GenericResource> generic_resources;
  // Borrowed. The first is the default; a task chooses another one with the label "swarm.executor".
  std::vector<std::pair<std::string, Executor*>> executors;
  // Borrowed. Null: this node connects tasks to no networks.
  TaskNetworks* networks = nullptr;
};

// Threading: [any].
class SWARM_EXPORT Agent {
 public:
  static constexpr const char* kRole = "agent/1";

  virtual ~Agent();
  // Removes every task from this node, then calls `done`. Stop leaves tasks running.
  virtual void Leave(Function<void(Status)> done) noexcept = 0;
  virtual void SetTlsInfo(pb::NodeTLSInfo info) noexcept = 0;
};

inline constexpr std::string_view kAgentRole = Agent::kRole;

}  // namespace swarm
