#include "slots/awaited_ports.h"

#include <algorithm>

#include "conditions/node_report.h"
#include "conditions/task_status.h"
#include "mesh/ports.h"
#include "slots/handover.h"

namespace swarm::slots {
namespace {

bool IsTcpInMesh(const pb::PortConfig& port) {
  return port.protocol() == pb::PortConfig::TCP && port.publish_mode() == pb::PortConfig::INGRESS;
}

// Whether the task's message names all its closed ports. A Docker Engine and a node without
// features say "started" without looking.
bool ReportsIdlePorts(const Reader& store, const Task& task) {
  using conditions::TaskReason;
  const TaskReason reason = conditions::ReasonOfMessage(task.status.message);
  if (reason != TaskReason::kStarted) return reason == TaskReason::kIdlePorts;
  const auto node = store.Get<pb::Node>(task.node_id);
  return node && model::Of(task).Value(option::kCheckPorts) &&
         !conditions::ValueOf(node->description(), conditions::NodeFact::kFeatures).empty();
}

}  // namespace

void NoteAwaitedPorts(const Reader& store, Task* next) {
  if (!next->endpoint || !model::Of(*next).Value(option::kAwaitPorts)) return;
  const TaskPtr old = PredecessorOf(*next, store);
  if (!old || !old->endpoint || old->status.state != pb::RUNNING ||
      conditions::AwaitsPort(old->status.state, old->status.message))
    return;
  const conditions::Ports idle = conditions::IdlePortsOf(old->status.message);
  const bool is_known = ReportsIdlePorts(store, *old);
  conditions::Ports awaited;
  for (const pb::PortConfig& port : next->endpoint->ports()) {
    const auto was_served = [&](const pb::PortConfig& before) {
      return IsTcpInMesh(before) && !idle.contains(before.target_port()) &&
             (before.published_port() == port.published_port() ||
              before.target_port() == port.target_port());
    };
    if (is_known && IsTcpInMesh(port) && std::ranges::any_of(old->endpoint->ports(), was_served))
      awaited.insert(port.target_port());
  }
  for (const auto& [target, of_mesh] : mesh::MeshPortsOf(*next->endpoint)) awaited.insert(target);
  if (!awaited.empty())
    conditions::Set(conditions::SlotNote::kAwaitsPorts, conditions::PortsText(awaited), next);
}

}  // namespace swarm::slots
