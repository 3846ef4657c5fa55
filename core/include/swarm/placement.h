// The two roles that help the scheduler choose a node for each task. A filter refuses nodes, and a
// ranking orders the remaining nodes.
//
//   class SameTeam final : public Provides<PlacementFilter> { ... };
//   constexpr UnitDescriptor kUnits[] = {UnitOf<SameTeam>(Scope::kManager)};
//
// The scheduler looks up the providers when this manager becomes the leader, so their scope is
// kManager or kNode. It calls them very often, on its own loop. They must answer within
// microseconds from their arguments alone, and never block. If a filter takes too long, the tasks
// that it judges wait, while other tasks are still scheduled.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/status.h"
#include "swarm/task.h"

namespace swarm {

// The label with which a service or its containers choose an executor.
inline constexpr std::string_view kExecutorLabel = "swarm.executor";
// The engine label in which a node lists its executors: "docker,process".
inline constexpr std::string_view kExecutorsLabel = "swarm.executors";

// The scheduler's view of a node. It is valid only during the call that it is passed to.
class SWARM_EXPORT NodeFacts {
 public:
  virtual ~NodeFacts();
  virtual const pb::Node& node() const noexcept = 0;
  // These return the resources that no task has reserved. A value can be negative if the node now
  // offers less than before.
  virtual std::int64_t free_nano_cpus() const noexcept = 0;
  virtual std::int64_t free_memory_bytes() const noexcept = 0;
  // These count the tasks that should run on the node. Tasks that are being stopped do not count.
  virtual std::uint32_t task_count() const noexcept = 0;
  virtual std::uint32_t TaskCountOf(const std::string& service_id) const noexcept = 0;
  // Calls `visit` for each task that is assigned to the node and has not ended, until `visit`
  // returns false. Equal tasks share their `spec` and `service_annotations`, so compare these
  // pointers to skip repeated work.
  virtual void VisitTasks(Function<bool(const Task&)> visit) const = 0;
};

enum class Fit : unsigned char {
  kYes,
  kIfNeeded,  // use the node only if no other node can take the task
  kNo,
};

// Judges nodes for the tasks of one version of a service.
class SWARM_EXPORT NodeJudge {
 public:
  virtual ~NodeJudge();
  // Returns why this judge refuses nodes. The reason "no license" appears in the task's error as
  // "no license on 3 nodes".
  virtual std::string_view reason() const = 0;
  // Returns whether the tasks fit on the node. The result may depend only on the node and its
  // tasks, because the scheduler asks again only when those change.
  virtual Fit Judge(const NodeFacts& node) = 0;
};

// Threading: the scheduler's loop.
class SWARM_EXPORT PlacementFilter {
 public:
  static constexpr const char* kRole = "placement-filter/1";

  virtual ~PlacementFilter();
  // Returns the plugin's name, for use in messages.
  virtual std::string_view name() const = 0;
  // Returns a judge for tasks like `task`, or null if the filter does not apply to them. If it
  // returns an error, the tasks stay pending and show that error.
  virtual Result<std::unique_ptr<NodeJudge>> JudgeFor(const Task& task) = 0;
};

// Threading: the scheduler's loop.
class SWARM_EXPORT PlacementRanking {
 public:
  static constexpr const char* kRole = "placement-ranking/1";

  virtual ~PlacementRanking();
  // Returns the name by which the scheduler's setting `strategy` selects this ranking.
  virtual std::string_view name() const = 0;
  // Returns the node's cost. The cheapest node is preferred, and ties are broken at random. The
  // cost may depend only on the node and its tasks: the scheduler keeps all nodes sorted, and asks
  // again only when those change.
  virtual double CostOf(const NodeFacts& node) = 0;
  // Returns whether nodes with fewer tasks of the same service are preferred regardless of their
  // cost. The default returns true.
  virtual bool SpreadsServices() const;
};

}  // namespace swarm
