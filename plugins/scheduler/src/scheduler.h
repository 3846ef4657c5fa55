// The scheduler: gives each allocated task a node. Keeps the nodes' free resources up to date from
// the store's events; equal tasks are placed together.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/task_scan.h"
#include "decision.h"
#include "filters.h"
#include "node_table.h"
#include "placement.h"
#include "plugin_filters.h"
#include "rankings.h"
#include "service_numbers.h"
#include "sidecar_affinity.h"
#include "swarm/component.h"
#include "swarm/metrics.h"
#include "volumes.h"
#include "waiting.h"

namespace swarm::scheduler {

struct SchedulerOptions {
  // How long events are collected before tasks are placed; zero: until none is left.
  Duration debounce{};
  std::string strategy = "spread";
  // What plugins provide. Borrowed.
  std::vector<PlacementRanking*> rankings{};
  std::vector<PlacementFilter*> filters{};
  const constraint::PlacementAffinity* affinity = nullptr;
  Stopwatch stopwatch = nullptr;  // null: the component's clock
  std::string node_id{};          // of this manager
  std::shared_ptr<Histogram> round_times = std::make_shared<Histogram>(TimeRanges());
};

// Threading: [loop].
class Scheduler final : public base::ScanningLogic {
 public:
  // The strategy must exist.
  Scheduler(ComponentContext& context, const SchedulerOptions& options);

 private:
  void BeforeScan(const View& view) override;
  void OnScanned(const TaskPtr& task, const View& view) override;
  void AfterScan(const View& view) override;
  void Follow(const Commit& commit) override;

  void OnTask(const Event& event);
  void OnNode(const Event& event);
  void OnVolume(const Event& event);
  void OnServiceRemoved(const std::string& id);
  // Whether the task could have run elsewhere, so that its failure says something about the node.
  bool HadAChoice(const Task& task) const;

  // The task waits for a node, or for its node to be confirmed, or to be reported shut down.
  void Wait(const TaskPtr& task);
  void StopWaiting(const Task& task);
  // Counts `after` on its node in place of `before`. Either may be null.
  void Recount(const TaskPtr& before, const TaskPtr& after);
  void Count(const TaskPtr& task, int sign);
  FailureKey FailureKeyOf(const Task& task);
  Surroundings surroundings(std::vector<std::string> reserved = {}) {
    return {&volumes_, &filters_, std::move(reserved), &images_};
  }

  // Also arranges to ask again, if no event would tell of a new answer.
  constraint::Affinity AffinityOf(const Task& task);
  std::vector<NodeState*> NodesOf(const constraint::Affinity& affinity) const;
  // Whether a node that a task prefers refuses it only for the moment.
  bool MayFitSoon(const NodeState& node, const Pipeline& pipeline) const;
  void ReviewAffinitiesLater();

  void Arm();
  void Schedule();
  // Ways in which tasks that wait may find a node now.
  struct News {
    std::vector<NodeTable::Changed> nodes;
    bool volumes = false;
    bool plugins = false;  // filters that were in trouble are asked again
    bool rules = false;    // whether images are required has changed
  };
  News TakeNews();
  void RetryStuck(const News& news);
  // Does without a ranking that takes too long, and asks filters that failed or took too long again
  // after a while.
  void WatchPlugins();
  void ReportShutDown(const View& view);
  void SchedulePreassigned(const View& view, const News& news);
  // The following take a number of tasks to place or to explain at most, and return whether the
  // group needs another turn for more.
  // First attempt for a group, or for the tasks that joined it since.
  bool Try(Group& group, std::size_t most);
  // Another attempt, for which only the nodes that changed matter.
  bool Retry(Group& group, const std::vector<NodeTable::Changed>& changed, std::size_t most);
  // Gives the group's tasks to the nodes of the list, or to any.
  bool Place(Group& group, const Pipeline& pipeline, const std::vector<NodeState*>* only,
             std::size_t most);
  bool Explain(Group& group, std::size_t most);
  void Assign(const TaskPtr& task, NodeState& node, const Pipeline& pipeline,
              std::string_view message);
  void ExplainTask(const TaskPtr& task, const std::string& text);

  // Tasks whose predecessors still run.
  void NoteSuccessors(const View& view, std::string_view message);
  // Gives the task the place of its predecessor if the only other room is beside another replica.
  void KeepApart(const TaskPtr& task, const View& view, std::string_view message);
  // A task of the slot is no longer wanted, or has ended.
  void EndLeaving(const Task& of_slot);
  void Without(const TaskPtr& task, Function<void()> look);
  // Returns the task's predecessor if the task would fit in its place, or null.
  TaskPtr LenderOf(const Task& task, const Pipeline& pipeline, const View& view);
  void AssignInPlaceOf(const TaskPtr& old, const TaskPtr& task, const Pipeline& pipeline,
                       std::string_view message);
  // Whether the group's volumes keep it from getting a node while `old` runs.
  bool WaitsForEndOf(const TaskPtr& old, const Group& group);
  // For those that have found no node in the usual way.
  void PlaceSuccessors(const View& view, const News& news, std::string_view message);
  // Returns false if the task is to be tried again in the next round.
  bool PlaceSuccessor(const TaskPtr& task, Group& group, const View& view,
                      std::string_view message);

  void Write();
  void Written(std::vector<Decision>& decisions, const std::vector<std::string>& unused_volumes,
               const Status& status);

  ComponentContext& context_;
  const Duration debounce_;
  const std::string node_id_;  // of this manager
  const std::shared_ptr<Histogram> round_times_;
  const SidecarAffinity affinity_;
  Rankings rankings_;
  Strategy strategy_;
  PluginFilters filters_;
  ServiceNumbers services_;
  NodeTable nodes_;
  VolumeTable volumes_;
  // Tasks that are counted on a node before the store has them there. The key is part of the value.
  // All others are counted as the last event had them, so they need no record.
  std::unordered_map<std::string_view, TaskPtr> assigning_;
  WaitingGroups waiting_;
  PreassignedTasks preassigned_;
  // Their affinity is pending, or forbids the node to which they are preassigned.
  std::map<std::string, TaskPtr> refused_;
  std::unordered_map<std::string, int> stopping_;  // the numbers of such tasks, by node
  std::set<std::string> shut_down_;                // before they had a node
  std::vector<Decision> decisions_;
  struct Successor {
    TaskPtr task;
    std::string old_node_id;
    bool tried = false;  // in its predecessor's place, since that node last changed
  };
  std::vector<TaskPtr> held_;  // have begun to wait since the last round, and may be successors
  std::map<std::string, Successor> successors_;                       // that wait, by id
  std::map<std::pair<std::string, std::uint64_t>, TaskPtr> leaving_;  // by service and slot

  LoadedImages images_{context_};
  bool rules_changed_ = false;
  bool armed_ = false;
  bool writing_ = false;
  bool work_ = false;    // something is to be looked at
  bool placed_ = false;  // tasks got nodes in this round
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<Timer> explain_timer_;  // for explanations that are out of date
  bool explain_ = false;                  // its time has come
  std::unique_ptr<Timer> review_timer_;
  std::unique_ptr<Timer> pending_timer_;
  std::unique_ptr<Timer> expiry_timer_;
  std::unique_ptr<Timer> plugin_timer_;
  bool ask_plugins_ = false;  // its time has come
};

}  // namespace swarm::scheduler
