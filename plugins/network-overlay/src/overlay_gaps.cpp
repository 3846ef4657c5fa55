// The gap between a task and its successor (attachment/connection_delays.h).
//
// A task that has ended is unplugged at once, so nothing that shares its namespace gets past a VPN.
// But its records stay, so all nodes keep sending its connections to an address that is silent.
#include <utility>

#include "attachment/connection_delays.h"
#include "overlay.h"
#include "swarm/bind.h"

namespace swarm::network_overlay {

void Overlay::DelayForSuccessor(const std::string& task_id, const std::string& successor_id) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end() || tasks_.contains(successor_id)) return;
  Task& task = found->second;
  if (!task.saved.announced() || !task.plan.reachable_while_stopping) return;
  task.successor = successor_id;
  DropConnections(task_id, DropAtClosedPorts(attachment::kLongestGap) +
                               (task.plan.serves_by_joiners ? DropAtOpenPortsToo() : ""));
}

void Overlay::DelayAtClosedPorts(const std::string& task_id, std::chrono::seconds time) {
  DropConnections(task_id, DropAtClosedPorts(time));
}

void Overlay::DropConnections(const std::string& task_id, const std::string& script) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end() || found->second.gateway_address.empty() ||
      !found->second.plan.OnOverlay())
    return;
  if (const Status set = switch_->RulesInTask(task_id, script); !set.ok()) {
    parts_.log.Warn("Connections to a task may be refused while it is replaced",
                    {{"task.id", task_id}, {"error", set.message()}});
  }
}

// Returns whether the task stays in `tasks_`.
bool Overlay::BeginGap(const std::string& task_id) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end()) return false;
  Task& task = found->second;
  if (task.IsInGap()) return true;
  if (task.successor.empty() || task.gateway_address.empty() || tasks_.contains(task.successor))
    return false;
  names_.RemoveAsker(task.gateway_address);
  task.silent_address = std::exchange(task.gateway_address, {});
  saved_.Forget(task_id);
  batch_.unplugged.push_back(task_id);
  Delay(attachment::kLongestGap, [this, task_id] { RemoveTask(task_id); });
  return true;
}

std::vector<std::string> Overlay::PredecessorsOf(const std::string& task_id) const {
  std::vector<std::string> out;
  for (const auto& [id, task] : tasks_) {
    if (task.successor == task_id) out.push_back(id);
  }
  return out;
}

void Overlay::ReleasePortsFor(const std::string& successor_id) {
  for (const std::string& id : PredecessorsOf(successor_id)) {
    Task& task = tasks_.at(id);
    if (task.IsInGap()) batch_.ports_changed |= !std::exchange(task.host_ports, {}).empty();
  }
}

// The successor has its records now, or has ended. Its predecessor is removed once no node sends
// connections to it, because this node would refuse them.
void Overlay::EndGapBefore(const std::string& successor_id) {
  for (const std::string& id : PredecessorsOf(successor_id)) {
    Task& task = tasks_.at(id);
    task.successor.clear();
    if (!task.IsInGap()) continue;
    AfterChanges([this, id] {
      const auto found = tasks_.find(id);
      if (found == tasks_.end()) return;
      SetReady(found->second, false);
      AfterAllNodesChanged(found->second, [this, id] { RemoveTask(id); });
    });
  }
}

}  // namespace swarm::network_overlay
