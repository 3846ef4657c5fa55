// What clients ask about the tasks of all services: how many run, are done or are to run, which are
// in trouble, and which has a container. It is found once, and from then on kept up as tasks
// change: a manager may have a million of them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/store.h"
#include "task_counts/running_tasks.h"

namespace swarm::controlapi {

struct TaskTally {
  std::uint64_t running = 0;
  std::uint64_t completed = 0;
  std::uint64_t wanted = 0;  // that should run, or should complete and have not yet

  friend bool operator==(const TaskTally&, const TaskTally&) = default;
};

// Threading: WhenCounted is [any], the rest [loop]. Destroy it on any thread but its loop.
class TaskCounts {
 public:
  TaskCounts(Store& store, Runtime& runtime);
  ~TaskCounts();
  TaskCounts(const TaskCounts&) = delete;
  TaskCounts& operator=(const TaskCounts&) = delete;

  // Runs `fn` on the loop, once every change is counted that a view shows at the time of this call.
  void WhenCounted(Function<void(const TaskCounts&)> fn);

  // `iteration`: of a job, whose tasks of earlier iterations do not count; empty: all tasks.
  TaskTally Of(const std::string& service_id, std::optional<std::uint64_t> iteration) const;
  // In any state.
  std::uint64_t AllOf(const std::string& service_id) const;
  // The IDs of the services that have tasks, sorted.
  std::vector<std::string> Services() const;
  // A task that cannot start and says why, or else the one that failed last. May be null.
  TaskPtr InTrouble(const std::string& service_id) const;
  const task_counts::RunningTasks& running() const { return running_; }
  // Leaves out the tasks whose containers are named after them, which the store can find.
  std::vector<TaskPtr> WithContainer(std::string_view id_prefix, std::size_t most) const;

 private:
  struct BySlot {
    bool operator()(const TaskPtr& a, const TaskPtr& b) const;
  };
  struct ByContainer {
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
    bool operator()(const TaskPtr& a, const TaskPtr& b) const;
    bool operator()(const TaskPtr& task, std::string_view id) const;
  };
  struct OfService {
    std::uint64_t tasks = 0;
    // By the iteration of a job that they belong to; empty: none.
    std::map<std::optional<std::uint64_t>, TaskTally> tallies;
    std::set<TaskPtr, BySlot> stuck;
    TaskPtr last_failed;
  };

  void CountAll();
  void OnCommit(const Commit& commit);
  // Either is null if the task is new, or removed.
  void OnChange(const TaskPtr& before, const TaskPtr& after);
  static void CountIn(OfService& service, const TaskPtr& task);
  static void CountOut(OfService& service, const TaskPtr& task);

  Store& store_;
  std::unordered_map<std::string, OfService> services_;
  task_counts::RunningTasks running_;
  std::set<TaskPtr, ByContainer> containers_;
  const std::unique_ptr<Loop> loop_;
  std::unique_ptr<Subscription> subscription_;
};

}  // namespace swarm::controlapi
