// A task of any node as the container that Docker's clients expect.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "api.h"

namespace swarm::dockerapi {

struct TaskContainer {
  enum class State : std::uint8_t { kCreated, kRunning, kExited, kDead };

  std::shared_ptr<const pb::Task> task;
  std::shared_ptr<const pb::Node> node;  // null if it has been removed, or was not looked up
  bool own = false;                      // this node's agent answers for it

  // The executors oci and process use the ID of the task.
  const std::string& id() const { return task->status().container().container_id(); }
  const pb::ContainerSpec& spec() const { return task->spec().container(); }
  // Returns "web.1.TASK", as Docker names the container of a task.
  std::string Name() const;
  // Returns those of the specification, and com.docker.swarm.*.
  std::map<std::string, std::string> Labels() const;
  // A task that ran when its node went down is dead.
  State state() const;
  // Returns "running" and so on.
  const char* StateWord() const;
  // Returns "starting", "healthy" or "none". A task that fails its check ends.
  std::string_view Health() const;
  // Returns the node's host name, or else its ID.
  const std::string& NodeName() const;
  bool NodeIsDown() const { return !own && node && node->status().state() == pb::NodeStatus::DOWN; }
  // Unavailable if its node is down.
  Status CheckNodeIsUp() const;
  Status CheckIsRunning() const;
};

// Tells the tasks that are shown as containers from those that have none, or whose container an
// engine of the Api shows itself.
class ShownTasks {
 public:
  explicit ShownTasks(const Api& api);
  bool Contains(const pb::Task& task) const;

 private:
  std::set<std::string> engine_nodes_;
};

// Whether the node has tasks to show as containers, or must say why it cannot.
bool ShowsTasks(const Api& api);
// Whether lists and events have the tasks of all nodes, and not only those of this one.
bool ShowsAllNodes(const Api& api);
// Whether this node's agent answers the caller. A grant always goes through the rpc table.
bool AsksAgent(const Api& api);
// Unavailable if tasks may run here of which the agent cannot tell now.
Status CheckAgentRuns(const Api& api);
// Returns nothing unless this node has the task, and its agent answers the caller.
std::optional<TaskContainer> FindOwnTask(const Api& api, const std::string& task_id);
// On a manager, adds the version and the times of the stored task, which the agent does not keep.
TaskContainer WithStoredMeta(const Api& api, TaskContainer own);

// Returns the Api's manager. Beside engines it gives up soon, because their containers need no
// leader.
Manager ManagerForContainers(const Api& api);

// Programs take their hostname for the ID of their container. After a restart, that is the ID of
// the slot's first container. Returns the container of this node that now runs under that hostname.
std::optional<TaskContainer> FindByHostname(const Api& api, std::string_view hostname);
// Whether FindTaskContainer could find anything by this text.
bool MayNameTaskContainer(std::string_view text);
// Finds a shown task by its container's name, ID, or at least four characters of that ID. Returns
// NotFound in Docker's words, or InvalidArgument if it could be several.
Async<Result<TaskContainer>> FindTaskContainer(Api& api, const std::string& text);

}  // namespace swarm::dockerapi
