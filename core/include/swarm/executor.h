// Runs tasks on a node. The agent leads each task through its states and calls one operation of the
// task's Controller at a time. States and error rules are SwarmKit's. plugins/executor-* implement
// it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/plugin.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm {

class TaskNetworks;

namespace pb = ::docker::swarmkit::v1;

// How an operation ended. An error ends the task, unless `temporary` is set.
struct StepResult {
  Status status;
  // Try the operation again later; the task keeps its state.
  bool temporary = false;
  // Set if the task's process has ended.
  std::optional<int> exit_code;
  // The state of the container or process at that moment, if there is one.
  std::optional<pb::ContainerStatus> container;

  static StepResult Ok() { return {}; }
  static StepResult Failed(Status status) {
    StepResult r;
    r.status = std::move(status);
    return r;
  }
  static StepResult Retry(Status status) {
    StepResult r;
    r.status = std::move(status);
    r.temporary = true;
    return r;
  }
};
using StepDone = Function<void(StepResult)>;

struct LogLine {
  // When the line was written. Reading it again gives the same time, and no line is older than the
  // one before it.
  std::int64_t unix_nanos = 0;
  bool standard_error = false;
  std::string data;  // with its newline; a very long line may arrive in pieces
};

// The secrets and configs that a task may use. Threading: [any].
class SWARM_EXPORT Dependencies {
 public:
  virtual ~Dependencies();
  virtual Result<std::shared_ptr<const pb::Secret>> Secret(std::string_view id) const noexcept = 0;
  virtual Result<std::shared_ptr<const pb::Config>> Config(std::string_view id) const noexcept = 0;
};

// One task. Threading: the agent calls from its loop, and at most one operation (Prepare, Start,
// Wait, Shutdown, Terminate, Remove) is under way at a time. Call `done` exactly once, from any
// thread. Operations must be idempotent: after the node restarts, the agent calls them again for
// tasks that may still run; adopt those.
class SWARM_EXPORT Controller {
 public:
  // Runs only after Close.
  virtual ~Controller();

  // Sets a newer version of the task. It counts for operations that begin later.
  virtual Status Update(const pb::Task& task) noexcept = 0;
  virtual void Prepare(StepDone done) noexcept = 0;
  // Ends when the task runs, and is healthy if it has a health check.
  virtual void Start(StepDone done) noexcept = 0;
  // Ends when the task ends, with OK if its exit code is 0.
  virtual void Wait(StepDone done) noexcept = 0;
  // Sends the stop signal, waits for the grace period, then kills.
  virtual void Shutdown(StepDone done) noexcept = 0;
  virtual void Terminate(StepDone done) noexcept = 0;
  // Removes everything that belongs to the task. OK if nothing is there.
  virtual void Remove(StepDone done) noexcept = 0;
  // Ends the operation under way soon, with Cancelled. Does not undo what it has done.
  virtual void Cancel() noexcept = 0;
  // Releases the controller but leaves the task running. No callback runs after `done`.
  virtual void Close(Function<void()> done) noexcept = 0;

  // [any] Must not block. Nothing if there is no container or process.
  virtual std::optional<pb::ContainerStatus> ContainerStatus() noexcept = 0;
  virtual std::optional<pb::PortStatus> PortStatus() noexcept = 0;
};

// The task's output. Optional: a Controller that also derives from it can serve logs.
class SWARM_EXPORT LogSource {
 public:
  virtual ~LogSource();
  // Calls `line` for each line, then `done`, from any thread. With `follow`, goes on until the task
  // ends. NotFound if there is nothing to read yet; the agent then asks again. The agent destroys
  // the returned object to stop reading, always before it closes the controller; a callback that
  // already runs may finish. `tail`: 0 for all lines, a negative n for the last -n-1. `since`: only
  // lines written then or later; 0 for all.
  virtual std::shared_ptr<void> Logs(bool follow, std::int64_t tail, std::int64_t since_unix_nanos,
                                     Function<void(LogLine)> line,
                                     Function<void(Status)> done) noexcept = 0;
};

// Threading: [any]; `done` may run on any thread.
class SWARM_EXPORT Executor {
 public:
  static constexpr const char* kRole = "executor/1";

  virtual ~Executor();
  // Says what this node offers. The hostname may be empty. Keep lists in the same order each time.
  virtual void Describe(Function<void(Result<pb::NodeDescription>)> done) noexcept = 0;
  // Sets the node object as the managers have it. Called before the first controller is created and
  // after each change.
  virtual void Configure(const pb::Node& node) noexcept = 0;
  // Must be quick. An error rejects the task.
  virtual Result<std::unique_ptr<Controller>> NewController(
      const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) noexcept = 0;
  virtual void SetNetworkKeys(const std::vector<pb::EncryptionKey>& keys) noexcept = 0;
};

// Optional: an Executor that also derives from it removes what earlier runs of the node left
// behind. Threading: [any].
class SWARM_EXPORT TaskKeeper {
 public:
  virtual ~TaskKeeper();
  // `task_ids` is a manager's complete list for this node, including tasks of other executors.
  // Remove everything this node created that belongs neither to a listed task nor to one assigned
  // since.
  virtual void Retain(std::vector<std::string> task_ids) noexcept = 0;
};

// How an instance of an executor differs from others.
struct ExecutorParameters final : InstanceParameters {
  std::string state_dir;  // for this instance's files alone; create it if it is absent
  std::string hostname;   // the node's name; empty: the executor chooses one
  // The node's networks, see swarm/task_networks.h. Borrowed. Null: it has none, so tasks have only
  // what the executor itself gives them.
  TaskNetworks* networks = nullptr;
};

inline constexpr std::string_view kExecutorRole = Executor::kRole;

}  // namespace swarm
