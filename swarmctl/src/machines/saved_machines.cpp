#include "machines/saved_machines.h"

#include <algorithm>
#include <vector>
#include "contexts/contexts.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// Drops removed nodes from the context's machines, and makes its list of managers match the nodes'
// current roles.
void UpdateContextFromNodes(const pb::ListNodesResponse& found, SavedContext& context) {
  std::vector<std::string> managers = context.managers;
  for (const auto& [id, address] : context.machines) std::erase(managers, address);
  MachineAddresses present;
  for (const pb::Node& node : found.nodes()) {
    const auto saved = context.machines.find(node.id());
    if (saved == context.machines.end()) continue;
    present.insert(*saved);
    if (node.role() == pb::MANAGER && std::ranges::count(managers, saved->second) == 0)
      managers.push_back(saved->second);
  }
  context.machines = std::move(present);
  // Keep the order in which the user listed the managers.
  std::ranges::stable_sort(managers, {}, [&context](const std::string& address) {
    return std::ranges::find(context.managers, address);
  });
  if (!managers.empty() && context.credentials.empty()) context.managers = std::move(managers);
}

}  // namespace

Result<MachineAddresses> SavedMachines(const Environment& environment,
                                       const std::string& cluster_id) {
  SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(environment));
  MachineAddresses all;
  for (auto& [name, context] : contexts.by_name) {
    if (context.cluster_id == cluster_id) all.merge(context.machines);
  }
  return all;
}

Status SaveMachines(Invocation& run, const std::string& cluster_id, const MachineAddresses& added) {
  SWARM_ASSIGN_OR_RETURN(const auto nodes,
                         run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(run.environment));
  bool any = false;
  for (auto& [name, context] : contexts.by_name) {
    if (context.cluster_id != cluster_id) continue;
    any = true;
    for (const auto& [id, address] : added) context.machines[id] = address;
    UpdateContextFromNodes(nodes, context);
  }
  // Only warn, because a CI job's contexts file may be read-only.
  const Status written = any ? WriteContexts(run.environment, contexts) : Status();
  if (!written.ok()) run.Warn("the context does not know these machines: " + written.message());
  return {};
}

}  // namespace swarm::ctl
