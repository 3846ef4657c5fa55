// Presents a task on any node as the container that Docker's clients expect.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "api.h"
#include "model/compose_view.h"

namespace swarm::images {
struct ImageConfig;
}

namespace swarm::dockerapi {

struct TaskContainer {
  using State = model::ContainerState;

  std::shared_ptr<const pb::Task> task;
  std::shared_ptr<const pb::Node> node;  // null if the node was removed or not looked up
  bool own = false;                      // whether this node's agent answers for the task
  std::shared_ptr<const images::ImageConfig> image = nullptr;  // null unless this node knows it

  // Returns the container's ID. With the `oci` and `process` executors, it is the task's ID.
  const std::string& id() const { return task->status().container().container_id(); }
  const pb::ContainerSpec& spec() const { return task->spec().container(); }
  // Returns "web.1.TASK", as Docker names the container of a task.
  std::string Name() const;
  // Returns the labels of the image and the specification, plus com.docker.swarm.* and, in a stack,
  // com.docker.compose.*.
  std::map<std::string, std::string> Labels() const;
  // Returns the state. A task that was running when its node went down is dead.
  State state() const;
  // Returns "running" and so on.
  const char* StateWord() const;
  // Returns "starting", "healthy", "unhealthy" or "none".
  std::string_view Health() const;
  // Returns the node's host name, or else its ID.
  const std::string& NodeName() const;
  bool NodeIsDown() const { return !own && node && node->status().state() == pb::NodeStatus::DOWN; }
  // Fails with Unavailable if the task's node is down.
  Status CheckNodeIsUp() const;
  Status CheckIsRunning() const;
};

// Decides which tasks are shown as containers. A task is not shown if it has no container, or if
// one of the Api's engines lists that container itself.
class ShownTasks {
 public:
  explicit ShownTasks(const Api& api);
  bool Contains(const pb::Task& task) const;

 private:
  std::set<std::string> engine_nodes_;
};

// Returns whether requests for containers have to consider tasks. This is also true if tasks may
// run here but cannot be listed now, so that the client gets an error.
bool ShowsTasks(const Api& api);
// Returns whether lists and events cover the tasks of all nodes, not only of this node.
bool ShowsAllNodes(const Api& api);
// Returns whether this caller's requests go directly to this node's agent. The requests of a caller
// with a grant always go through the RPC table.
bool AsksAgent(const Api& api);
// Fails with Unavailable if tasks may be running here but the agent cannot report them now.
Status CheckAgentRuns(const Api& api);
// Returns nothing unless this node has the task and AsksAgent is true.
std::optional<TaskContainer> FindOwnTask(const Api& api, const std::string& task_id);
// On a manager, adds the version and the times of the stored task, which the agent does not keep.
TaskContainer WithStoredMeta(const Api& api, TaskContainer own);

// Returns the Api's manager. If the Api has engines, calls to the manager get a short timeout, so
// that the engines' containers are served even while there is no leader.
Manager ManagerForContainers(const Api& api);

// Returns whether `text` has a form that FindTaskContainer could match.
bool MayNameTaskContainer(std::string_view text);
// Finds a shown task by its container's name, ID, or an ID prefix of at least four characters.
// Fails with NotFound in Docker's wording, or with InvalidArgument if the text is ambiguous.
Async<Result<TaskContainer>> FindTaskContainer(Api& api, const std::string& text);

}  // namespace swarm::dockerapi
