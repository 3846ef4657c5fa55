// Deletes tasks that are not needed any more: removed ones that have stopped, and history beyond
// what a slot keeps.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "swarm/component.h"
#include "task_rules.h"

namespace swarm::orchestrator {

// Threading: [loop].
class Reaper {
 public:
  explicit Reaper(ComponentContext& context) : context_(context) {}
  // For a new leader: each task that is stored, after the cluster; then the end of them.
  void OnScanned(const Task& task, const View& view);
  void AfterScan(const View& view);
  void OnTask(const Event& event);
  // A service may keep another number of tasks than before.
  void OnServiceUpdate(const Event& event, const View& view);
  void OnCluster(const pb::Cluster& cluster);
  void Forget(const std::string& service_id) { with_history_.erase(service_id); }

  std::size_t DirtyForTest() const { return dirty_.size(); }
  bool WaitsForTest() const { return timer_ != nullptr; }

 private:
  struct DirtySlot {
    std::string service_id;
    SlotKey slot;
    friend auto operator<=>(const DirtySlot&, const DirtySlot&) = default;
  };
  // What the scan has seen of a service.
  struct Scanned {
    std::int64_t limit = -1;
    std::uint64_t slots = 0;           // 0 unless it is replicated
    std::vector<std::uint32_t> tasks;  // by slot
  };
  // How many tasks a slot keeps; negative: all.
  std::int64_t LimitOf(const pb::Service* service) const;
  void Arm(bool at_once = false);
  void Tick();
  // Dooms what the slot keeps too much of.
  void Trim(const View& view, const DirtySlot& dirty);
  void Delete(std::vector<std::string> task_ids);

  ComponentContext& context_;
  std::int64_t limit_ = 5;
  std::unordered_map<std::string, Scanned> scanned_;
  // Services that may have tasks to trim. For the others, a new task changes nothing.
  std::unordered_set<std::string> with_history_;
  std::set<DirtySlot> dirty_;
  std::set<std::string> doomed_;
  std::unique_ptr<Timer> timer_;
  bool immediate_ = false;
  bool writing_ = false;
};

}  // namespace swarm::orchestrator
