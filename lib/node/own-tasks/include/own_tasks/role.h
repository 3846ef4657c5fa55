// The tasks of this node as its agent knows them, with or without a manager. plugins/agent provides
// the role in the scope kNode. The role does no authorization and no auditing: the caller does
// both.
// Threading: [any]. No function blocks, and callbacks run on any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/executor.h"
#include "swarm/rpc.h"
#include "swarm/task_access.h"

namespace docker::swarmkit::v1 {
class SubscriptionMessage;
}

namespace swarm::own_tasks {

struct Event {
  // The action as Docker names it: "create", "start", "health_status: healthy", "kill", "die" or
  // "destroy".
  std::string_view action;
  WallTime time;
  pb::Task task;
  int signal = 0;  // only for "kill"
};

struct Events {
  std::vector<Event> events;
  std::uint64_t next = 0;  // the number of the event after these
  bool lost = false;       // the first requested events are no longer kept
};

class OwnTasks {
 public:
  static constexpr const char* kRole = "swarmd.own-tasks/1";

  virtual ~OwnTasks() = default;

  // Returns null while the agent does not run. The node's tasks are not known then.
  virtual std::shared_ptr<const pb::Node> Node() noexcept = 0;
  // Returns the tasks that have or had a container. A task matches if its ID or its container's ID
  // begins with `id_prefix`, or if `id_prefix` is the hostname that it has inherited from an
  // earlier task. The timestamp of a running task is its start time.
  virtual std::vector<pb::Task> List(std::string_view id_prefix) noexcept = 0;

  // Returns a batch of events, beginning with number `first`. Events are numbered from 0.
  virtual Events ReadEvents(std::uint64_t first) noexcept = 0;
  // Calls `changed` after each event, until the result is destroyed.
  virtual std::shared_ptr<void> Watch(Function<void()> changed) noexcept = 0;

  // Opens a call like those of swarmd.v1.TaskStreams. Check its requests with task_link/checks.h.
  virtual std::shared_ptr<ClientStream> OpenStream() noexcept = 0;
  // The responses are of the type PublishLogsMessage.
  virtual std::shared_ptr<ClientStream> OpenLogs(const pb::SubscriptionMessage& what) noexcept = 0;

  // These three report FailedPrecondition if the task is not running, and Unimplemented if its
  // executor lacks the feature.
  virtual void Measure(const std::string& task_id,
                       Function<void(Result<TaskUsage>)> done) noexcept = 0;
  virtual void Signal(const std::string& task_id, int number,
                      Function<void(Status)> done) noexcept = 0;
  virtual void ListProcesses(const std::string& task_id,
                             Function<void(Result<std::vector<int>>)> done) noexcept = 0;
};

}  // namespace swarm::own_tasks
