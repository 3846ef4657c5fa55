// Rules that all kinds of services share: which nodes are lost, which tasks are out of date, what
// a new task looks like.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/store.h"
#include "swarm/task.h"

namespace swarm::orchestrator {

using ServicePtr = std::shared_ptr<const pb::Service>;
using NodePtr = std::shared_ptr<const pb::Node>;
using ClusterPtr = std::shared_ptr<const pb::Cluster>;

enum class Mode : std::uint8_t { kReplicated, kGlobal, kReplicatedJob, kGlobalJob, kOther };
Mode ModeOf(const pb::Service& service);
inline bool IsJob(Mode mode) { return mode == Mode::kReplicatedJob || mode == Mode::kGlobalJob; }

// Whether the task is one of a job, which is to complete instead of to run.
inline bool IsOfJob(const Task& task) { return task.extras && task.extras->has_job_iteration; }

// Whether the task is to run, or to complete, now or later.
inline bool IsWanted(const Task& task) { return task.desired_state <= pb::COMPLETE; }

// Whether the task ended by a fault of its own, or did not fit its node.
inline bool HasFailed(const Task& task) {
  return task.status.state == pb::FAILED || task.status.state == pb::REJECTED;
}

// A task is still starting while the port of its domain is closed.
pb::TaskState ServingState(const Task& task);
inline bool Serves(const Task& task) { return ServingState(task) == pb::RUNNING; }

// Whether an update or a rollback is under way or paused, so that slots may have earlier versions.
bool IsUpdateUnfinished(const pb::Service& service);

// Whether the task of a service has ended with 0, and was meant to.
bool HasDoneItsWork(const pb::Service& service, const Task& task);

// Where a task stands in its service: a number for replicated services and jobs, a node for global
// ones. Numbers of services begin at 1 and those of jobs at 0.
struct SlotKey {
  std::uint64_t number = 0;
  std::string node_id;  // empty: the number counts
  friend auto operator<=>(const SlotKey&, const SlotKey&) = default;
};
SlotKey SlotOf(const Task& task, Mode mode);
// For services that are no jobs: the task tells alone.
SlotKey SlotOf(const Task& task);
// Calls `visit` for each task of the slot, except standbys, until it returns false.
void FindInSlot(const Reader& reader, const std::string& service_id, const SlotKey& slot,
                Function<bool(const TaskPtr&)> visit);

// The tasks of one slot that matter for an update.
using Slot = std::vector<TaskPtr>;

// Missing, down or drained: what it runs must run elsewhere.
bool IsInvalid(const pb::Node* node);
// Whether the task is on such a node, or cannot start because its executor is unavailable.
bool IsLost(const Task& task, const Reader& reader);
// Whether the task may still run on a node that has fallen silent. Standbys replaces it.
bool IsKept(const Task& task, const Reader& reader);
// Whether one of the tasks serves on a node that is not lost.
bool AnyServes(const Slot& tasks, const Reader& reader);

// Whether the task still is what its service asks for; its node is looked up.
bool IsUpToDate(const pb::Service& service, const Task& task, const Reader& reader);

// The same for many tasks of one service. Comparing specifications is slow, and most tasks share
// theirs, so answers are kept.
class UpToDate {
 public:
  explicit UpToDate(ServicePtr service) : service_(std::move(service)) {}
  bool operator()(const Task& task, const View& view);

 private:
  // All that the answer depends on, but the node.
  using Key = std::tuple<std::shared_ptr<const pb::TaskSpec>, std::shared_ptr<const pb::Endpoint>,
                         std::shared_ptr<const pb::Annotations>, pb::TaskState, pb::TaskState>;
  enum class Answer : unsigned char { kYes, kNo, kAskNode };

  const ServicePtr service_;
  std::map<Key, Answer> answers_;
};

// Whose turn it was last in a slot of which nothing is wanted any more, or null. That is the one
// made last, however long those before it took to stop; unless that one was given up for an older
// one, by a rollback.
TaskPtr LastOf(const pb::Service& service, const Slot& tasks, const View& view);

// What the tasks of one version of a service have in common; shared by all of them.
struct SharedParts {
  std::shared_ptr<const pb::TaskSpec> spec;
  std::shared_ptr<const pb::Annotations> annotations;
  std::shared_ptr<const pb::Endpoint> endpoint;  // null: the service has none
  std::shared_ptr<const TaskExtras> extras;      // null: no log driver, and no job
  std::uint64_t spec_version = 0;
  bool has_spec_version = false;
};
using SharedPartsPtr = std::shared_ptr<const SharedParts>;

// Makes them, and finds those that are equal to the last ones of the service.
class PartsCache {
 public:
  SharedPartsPtr For(const ServicePtr& service, const ClusterPtr& cluster);
  void Forget(const std::string& service_id) { entries_.erase(service_id); }

 private:
  struct Entry {
    ServicePtr service;
    ClusterPtr cluster;
    SharedPartsPtr parts;
  };
  std::unordered_map<std::string, Entry> entries_;
};

// `held`: the task gets ready, and waits to be started.
std::shared_ptr<Task> NewTask(const SharedParts& parts, std::string id, std::string service_id,
                              const SlotKey& slot, bool held, TaskTime now);

// Raises the desired state; a task that is gone, or wants that much already, stays as it is.
Status RaiseDesired(Transaction& tx, std::string_view task_id, pb::TaskState desired);

// Gives the slot to the standby, and ends the task that was kept.
Status PromoteStandby(Transaction& tx, const std::string& standby_id);

// The one cluster object, or null.
ClusterPtr FindCluster(const Reader& reader);

}  // namespace swarm::orchestrator
