// Connects tasks to networks that reach across nodes. Implementations know nothing of containers or
// processes, only of network namespaces.
//
// Who does what, for each task that Carries accepts:
//
//   executor   makes a network namespace, calls Connect, and only then lets the program begin
//   agent      Announce    the task runs and is healthy: others find it
//              Withdraw    it is about to stop, or is no longer healthy: others look elsewhere
//              Disconnect  it has ended or was removed
//
// So an executor needs one call. It gets the node's networks as ExecutorParameters::networks.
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
  // As the managers have it: Task.networks has its addresses, Task.endpoint its ports.
  pb::Task task;
  // Path of the network namespace: "/proc/1234/ns/net". It must stay valid while the task runs.
  std::string network_namespace;
  // Further names of this task on its networks, such as a container's short id and its hostname.
  std::vector<std::string> names;
};

struct ConnectedTask {
  // One for each network, with prefix length: "10.0.1.7/24".
  std::vector<std::string> addresses;
  // What the task must find in /etc/resolv.conf. Empty: it uses the machine's.
  std::string resolv_conf;
  // Ports in mode `host`, as they are published.
  pb::PortStatus ports;
};

// Threading: [any]. No call blocks; `done` may run on any thread.
class SWARM_EXPORT TaskNetworks {
 public:
  static constexpr const char* kRole = "network/1";

  virtual ~TaskNetworks();

  // Adds what this node can connect tasks to, as managers look for it when they place tasks: the
  // engine's plugins of type "Network". Called often; keep lists in the same order each time.
  virtual void Describe(pb::NodeDescription* description) noexcept = 0;
  // Sets the node object as the managers have it. Called before the first task is connected and
  // after each change.
  virtual void Configure(const pb::Node& node) noexcept = 0;
  // "host:port" of all managers. Where a network needs other nodes to begin with, they are some.
  virtual void SetManagers(const std::vector<std::string>& addresses) noexcept;
  virtual void SetNetworkKeys(const std::vector<pb::EncryptionKey>& keys) noexcept = 0;

  // Whether the task has a network or a port that this connects. If not, leave the task alone.
  virtual bool Carries(const pb::Task& task) const noexcept = 0;

  // Connects the namespace to the task's networks and publishes its ports. An error says what is
  // missing on this node. Connecting the same task again, as after a restart of the node, changes
  // nothing that is right already.
  virtual void Connect(ConnectRequest request,
                       Function<void(Result<ConnectedTask>)> done) noexcept = 0;
  // Lets others find the task by its service's names, virtual IPs and published ports.
  virtual void Announce(std::string_view task_id) noexcept = 0;
  // The reverse: `done` runs when no node sends new connections to the task. The agent waits for
  // 20 seconds at most. Existing connections continue.
  virtual void Withdraw(std::string_view task_id, Function<void()> done) noexcept = 0;
  // Removes everything that Connect has made. The namespace may be gone already.
  virtual void Disconnect(std::string_view task_id, Function<void()> done) noexcept = 0;

  // Disconnects every task that is not in the list, which is complete for this node. Called once
  // after each start of the agent, for those that ended meanwhile.
  virtual void Retain(std::vector<std::string> task_ids) noexcept = 0;

  // Sets the IP address to which other nodes send the traffic of tasks, if one was named when the
  // node entered its cluster. Called at most once, before Configure.
  virtual void SetDataPathAddress(std::string_view /*address*/) noexcept {}
};

}  // namespace swarm
