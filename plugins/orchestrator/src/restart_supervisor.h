// Replaces tasks that ended, as their service's restart policy says: whether, after which delay,
// and how often. Also starts tasks that wait for another one to stop.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "handovers.h"
#include "model/lifecycle.h"
#include "service_queue.h"
#include "swarm/component.h"
#include "swarm/store.h"
#include "task_rules.h"
#include "task_writes.h"

namespace swarm::orchestrator {

// Threading: [loop].
class RestartSupervisor {
 public:
  // `restart_again` is asked to queue a restart of a task that failed during its delayed start,
  // or whose executor has become unavailable. `reconcile`: see Handovers::Sequels.
  RestartSupervisor(
      ComponentContext& context, PartsCache& parts, ServiceQueue& queue, TaskWrites& writes,
      Function<void(const std::string& service_id, const std::string& task_id)> restart_again,
      Function<void(const std::string& service_id)> reconcile);

  // Shuts the tasks of one service down and makes those replacements that the policy allows.
  // A task on a drained node serves until its replacement can start.
  // Tasks that are gone or not wanted any more are skipped. Only for work of the service's queue.
  void Restart(const ServicePtr& service, const ClusterPtr& cluster,
               const std::vector<std::string>& task_ids, Function<void()> done);

  // Whether the policy wants a replacement for the task. Not for jobs: see MayRunAgain.
  bool ShouldRestart(const Task& task);
  // Whether its replacement counts as an attempt of the policy: only if the task ended by itself.
  static bool UsesAttempt(const Task& task);

  // Starts a task that is held after `delay`, and, if `old_task` is given, not before that one has
  // stopped, its node is lost, or its grace period is well over. If the slot has a task that is
  // still to run, a handover comes first.
  void StartLater(const std::string& service_id, const std::string& task_id, Duration delay,
                  const TaskPtr& old_task);

  // Takes a restart into account that happened before this leader.
  void Record(const Task& replacement, WallTime when);
  void Forget(const std::string& service_id) { history_.erase(service_id); }
  // Gives the task's slot all its attempts again.
  void Forget(const Task& task);

  void OnTask(const Event& event);
  void OnNode(const Event& event);

  // How long the successor of a task is held.
  static Duration DelayAfter(const Task& old_task);
  // The same if its node is down. The time until then counts towards the delay.
  static Duration DelayAfterSilence(const Task& old_task);
  // How long a stop is waited for, whatever the grace period.
  void SetStopTimeoutForTest(Duration timeout) { stop_timeout_ = timeout; }
  bool IsDelayed(const std::string& task_id) const { return delayed_.contains(task_id); }

 private:
  struct Delayed {
    std::string service_id;
    std::string old_task_id;  // empty: waits for nobody
    std::string old_node_id;
    SteadyTime until;            // the old task is waited for no longer
    bool over = false;           // the delay is; now waiting for the old task
    bool restart_after = false;  // it failed already
    std::unique_ptr<Timer> timer;
  };
  struct History {
    std::uint64_t spec_version = 0;
    std::uint64_t total = 0;
    std::deque<WallTime> times;
  };
  struct Replacement;
  // New tasks, by the id of what they wait for.
  class Waiters {
   public:
    void Add(const std::string& awaited, const std::string& task_id) {
      by_awaited_[awaited].insert(task_id);
    }
    void Remove(const std::string& awaited, const std::string& task_id);
    // A copy, so that they can be removed one by one.
    std::set<std::string> Of(const std::string& awaited) const;

   private:
    std::unordered_map<std::string, std::set<std::string>> by_awaited_;
  };

  // For a task that IsDraining. Returns false if it is to stop at once.
  bool PlanDrain(const TaskPtr& task, const View& view, std::vector<Replacement>& plan);
  // Returns how many restarts of the slot still counted when the task ended.
  std::uint64_t AttemptsBefore(const Task& task, const model::Restart& policy);
  // By value: they end the timer whose callback holds the original.
  void DelayOver(std::string task_id);
  void Promote(std::string task_id);
  bool OldTaskStopped(const Delayed& delayed) const;
  // Ends the waiting of a new task, all traces of it included; nothing if it does not wait.
  std::optional<Delayed> TakeDelayed(const std::string& task_id);

  ComponentContext& context_;
  PartsCache& parts_;
  ServiceQueue& queue_;
  TaskWrites& writes_;
  Function<void(const std::string&, const std::string&)> restart_again_;
  Handovers handovers_;
  std::optional<Duration> stop_timeout_;
  std::unordered_map<std::string, Delayed> delayed_;  // by new task
  // Old tasks whose end is waited for, and their nodes: to the new task.
  Waiters waiting_for_task_;
  Waiters waiting_for_node_;
  std::unordered_map<std::string, std::map<SlotKey, History>> history_;  // by service
};

}  // namespace swarm::orchestrator
