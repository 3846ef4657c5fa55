// The orchestrator: turns services into tasks. Listens to the store, decides on its loop, writes
// transactions; everything it knows it can find again in the store, restart history included.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/task_scan.h"
#include "enforcer.h"
#include "global.h"
#include "jobs.h"
#include "reaper.h"
#include "replicated.h"
#include "service_data/catalog.h"
#include "standbys.h"
#include "swarm/component.h"
#include "task_writes.h"
#include "tools.h"

namespace swarm::orchestrator {

// Threading: [loop].
class Orchestrator final : public base::ScanningLogic {
 public:
  explicit Orchestrator(ComponentContext& context, audit::Author author = {},
                        const service_data::Catalog& data = service_data::EmptyCatalog());

  RestartSupervisor& restarts() { return restarts_; }

 private:
  // What the scan of a new leader has found so far.
  struct Findings {
    std::unordered_map<std::string, Mode> modes;  // of all services
    std::unordered_set<std::string> sound_nodes;  // no task is lost there
    std::vector<std::string> orphans;
    std::vector<TaskPtr> standbys;
    std::vector<std::pair<TaskPtr, Mode>> to_repair;
    std::map<std::string, std::map<SlotKey, Slot>> replaced;
  };

  void BeforeScan(const View& view) override;
  void OnScanned(const TaskPtr& task, const View& view) override;
  void AfterScan(const View& view) override;
  void Follow(const Commit& commit) override;

  void OnService(const Event& event);
  void NoteMode(const pb::Service& service);
  void OnTask(const Event& event, const View& view);
  void FollowStops(const Event& event, const View& view);
  void OnJobTask(const Event& event, const View& view);
  void OnNode(const Event& event, const View& view);
  void NodeLost(const std::string& node_id, bool removed, const View& view);

  // Repair after a change of leader.
  void RepairTask(const TaskPtr& task, Mode mode, const View& view);
  void ResumeDelay(const TaskPtr& task, Mode mode, const View& view);
  void RebuildHistory(const std::map<SlotKey, Slot>& slots);

  // Collect work; each kind is done once for a service however often it was asked for.
  void QueueRestart(const std::string& service_id, const std::string& task_id);
  void QueueReconcile(const std::string& service_id);
  void QueueReconcileAfterEvents(const std::string& service_id);
  void QueueNode(const std::string& service_id, const std::string& node_id);
  void AddRestart(const std::string& service_id);
  void Restart(const std::string& service_id, Function<void()> release);
  void Reconcile(const std::string& service_id, Function<void()> release);
  void AddNodes(const std::string& service_id);
  void ReconcileNodes(const std::string& service_id, Function<void()> release);
  void RemoveTasks(const std::string& service_id);
  void Delete(std::vector<std::string> task_ids);
  void Later(const std::string& service_id);

  ComponentContext& context_;
  PartsCache parts_;
  ServiceQueue queue_;
  TaskWrites writes_;
  RestartSupervisor restarts_;
  UpdateSupervisor updates_;
  Tools tools_;
  Replicated replicated_;
  Global global_;
  Jobs jobs_;
  Standbys standbys_;
  Reaper reaper_;
  Enforcer enforcer_;
  Findings findings_;

  // Those that a node concerns as soon as it is there.
  std::set<std::string> global_services_;
  std::set<std::string> global_jobs_;
  // Asked for and not begun, by service.
  std::map<std::string, std::set<std::string>> restart_wanted_;
  std::set<std::string> reconcile_wanted_;
  std::unordered_map<std::string, std::unique_ptr<Timer>> reconcile_after_events_;
  std::map<std::string, std::set<std::string>> nodes_wanted_;
  // Services whose last write failed, and when to look again.
  std::unordered_map<std::string, std::unique_ptr<Timer>> again_;
};

}  // namespace swarm::orchestrator
