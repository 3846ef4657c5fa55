// Connects tasks to networks that reach across nodes. Implementations know nothing of containers or
// processes, only of network namespaces.
//
// The executor and the agent make these calls for each task that Carries accepts:
//
//   executor   makes a network namespace, calls Connect, and only then lets the program begin
//   agent      Announce    the task runs and is healthy: it gets traffic
//              Withdraw    it is about to stop, or is unhealthy: it gets no new traffic
//              Disconnect  it has ended or was removed
//
// An executor therefore makes only one call. It gets this interface as
// ExecutorParameters::networks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm {

namespace pb = ::docker::swarmkit::v1;

struct ConnectRequest {
  // The task as the managers store it. Task.networks has its addresses, and Task.endpoint its
  // ports.
  pb::Task task;
  // Path of the network namespace: "/proc/1234/ns/net". It must stay valid while the task runs.
  std::string network_namespace;
  // Further names of this task on its networks, such as a container's short id and its hostname.
  std::vector<std::string> names;
};

struct ConnectedTask {
  // The task's address on each network, with the prefix length: "10.0.1.7/24".
  std::vector<std::string> addresses;
  // The content for the task's /etc/resolv.conf. If empty, the task uses the machine's file.
  std::string resolv_conf;
  // The ports that were published in mode `host`.
  pb::PortStatus ports;
};

// Threading: [any]. No call blocks; `done` may run on any thread.
class SWARM_EXPORT TaskNetworks {
 public:
  static constexpr const char* kRole = "network/1";

  virtual ~TaskNetworks();

  // Adds the network drivers of this node to `description`, as engine plugins of type "Network".
  // The managers look for them when they place tasks. It is called often, so keep lists in the same
  // order each time.
  virtual void Describe(pb::NodeDescription* description) noexcept = 0;
  // Sets the node object as the managers store it. Called before the first task is connected, and
  // after each change of the object.
  virtual void Configure(const pb::Node& node) noexcept = 0;
  // Sets the "host:port" of all managers. A network that needs initial peers can use these.
  virtual void SetManagers(const std::vector<std::string>& addresses) noexcept;
  virtual void SetNetworkKeys(const std::vector<pb::EncryptionKey>& keys) noexcept = 0;

  // Returns whether the task has a network or a port that this implementation connects. If not,
  // callers make no other call for the task.
  virtual bool Carries(const pb::Task& task) const noexcept = 0;

  // Connects the namespace to the task's networks and publishes its ports. An error says what is
  // missing on this node. Connect is idempotent: connecting a task again, as after a restart of the
  // node, keeps everything that is already correct.
  virtual void Connect(ConnectRequest request,
                       Function<void(Result<ConnectedTask>)> done) noexcept = 0;
  // Makes the task reachable through its service's names, virtual IPs and published ports.
  virtual void Announce(std::string_view task_id) noexcept = 0;
  // Reverses Announce. `done` runs once no node prefers the task for new connections; the agent
  // waits for it for at most 20 seconds. A stack's task may still get connections while no other
  // task can serve. Existing connections continue.
  virtual void Withdraw(std::string_view task_id, Function<void()> done) noexcept = 0;
  // Removes everything that Connect has made. The namespace may be gone already.
  virtual void Disconnect(std::string_view task_id, Function<void()> done) noexcept = 0;

  // Disconnects every task that is not in `task_ids`, the complete list of this node's tasks.
  // Called once after each start of the agent, to clean up tasks that ended while the agent was
  // down.
  virtual void Retain(std::vector<std::string> task_ids) noexcept = 0;

  // Sets the IP address to which other nodes send the traffic of tasks, if the user gave one when
  // the node created or joined its cluster. Called at most once, before Configure.
  virtual void SetDataPathAddress(std::string_view /*address*/) noexcept {}
};

}  // namespace swarm
