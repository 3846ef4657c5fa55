// How the agent and the node's networks work with the plugin that connects containers outside of
// services. Such a container gets its address through an *attachment*: a task that runs nothing,
// which a node requests from the managers (ResourceAllocator).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "swarm/agent.h"
#include "swarm/task_networks.h"

namespace swarm::attachment {

// An observer is notified of this node's tasks that have networks. Its unit has the scope kNode.
//
// To connect a container, the observer creates a stand-in task for TaskNetworks. That task has the
// container's id, `spec.attachment`, and the networks of all the container's attachments.
// Threading: [any]. The agent calls from its loop, so no call may block.
class TaskObserver {
 public:
  static constexpr const char* kRole = "task-observer/1";

  virtual ~TaskObserver() = default;
  // Is called after the agent has reported the tasks that it had stored. `networks` is borrowed
  // until OnAgentStopped.
  virtual void OnAgentStarted(std::shared_ptr<ManagerSource> managers, TaskNetworks& networks) = 0;
  virtual void OnAgentStopped() = 0;
  virtual void OnTask(const pb::Task& task) = 0;
  // Is also called for tasks that were never passed to OnTask.
  virtual void OnTaskEnded(const std::string& id) = 0;
};

// Optional: a network plugin (TaskNetworks) that also derives from this class can name the other
// nodes of a network.
// Threading: [any]; `done` may run on any thread.
class SWARM_EXPORT PeerSource {
 public:
  virtual ~PeerSource() = default;
  // Lists the addresses of the nodes that have tasks on the network, including this node. The list
  // is empty if this node has no task there.
  virtual void ListPeers(std::string network_id,
                         Function<void(std::vector<std::string>)> done) noexcept = 0;
};

}  // namespace swarm::attachment
