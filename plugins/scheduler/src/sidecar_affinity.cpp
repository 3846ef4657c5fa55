#include "sidecar_affinity.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "constraint/constraint.h"
#include "model/namespaces.h"
#include "slots/sidecars.h"

namespace swarm::scheduler {
namespace {

// A joiner may be the owner of another kind of namespace. The limit ends a cycle of stored labels.
constexpr int kLongestChainOfJoiners = 3;

// `nodes` is sorted.
void RequireOneOf(std::vector<std::string> nodes, std::string reason, constraint::Affinity* out) {
  std::vector<std::string> common = nodes;
  std::erase_if(common, [out](const std::string& id) { return !out->Has(id); });
  if (out->required && common.empty()) reason = out->reason + "; " + reason;
  // An earlier preference stays if it can.
  out->nodes = std::move(out->required || !common.empty() ? common : nodes);
  out->required = true;
  out->reason = std::move(reason);
}

std::vector<std::string> NodesThatMatch(const pb::Placement& placement, const Reader& store) {
  std::vector<std::string> out;
  const auto constraints = constraint::Parse(placement.constraints());
  (void)store.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    if (!constraints.ok() || constraint::Match(*constraints, node)) out.push_back(node.id());
  });
  std::ranges::sort(out);
  return out;
}

void FollowOwner(const Task& task, const std::string& owner, const Reader& store,
                 constraint::Affinity* out) {
  const std::vector<TaskPtr> tasks = slots::OwnerTasksOf(task, owner, store);
  std::vector<std::string> nodes;
  for (const TaskPtr& one : tasks) {
    if (nodes.empty() || model::Of(task).IsJob()) nodes.push_back(one->node_id);
  }
  std::ranges::sort(nodes);
  nodes.erase(std::ranges::unique(nodes).begin(), nodes.end());
  std::string reason = "it shares namespaces with service " + owner;
  if (nodes.empty()) {
    reason += ", which has no task for it on any node";
  } else if (out->required && !out->nodes.empty() && !out->Has(nodes.front())) {
    reason += fmt::format(
        ", which is on another node; to move it, run `swarmctl service update --force {}`", owner);
  } else {
    reason += ", so it needs that service's node";
  }
  RequireOneOf(std::move(nodes), std::move(reason), out);
}

}  // namespace

constraint::Affinity SidecarAffinity::AffinityOf(const Task& task,
                                                 const Reader& store) const noexcept {
  constraint::Affinity out = OwnAffinityOf(task, store);
  const model::Workload service = model::Of(task);
  // The tasks of a global service have their nodes from the start.
  if (!model::HasSharedNamespace(service) || (task.slot == 0 && !service.IsJob())) return out;
  for (const std::string& owner : model::OwnersOf(service)) FollowOwner(task, owner, store, &out);
  if (!model::Joins(service)) MakeRoomForJoiners(task, store, 1, &out);
  return out;
}

// An owner goes only where its joiners can follow, and rather stays with those that run.
void SidecarAffinity::MakeRoomForJoiners(const Task& owner, const Reader& store, int depth,
                                         constraint::Affinity* out) const {
  std::map<std::string, TaskPtr> newest;  // by service
  std::string running_on;
  for (const TaskPtr& task : slots::JoinerTasksOf(owner, store)) {
    TaskPtr& known = newest[task->service_id];
    if (!known || known->created_at < task->created_at) known = task;
    if (task->desired_state <= pb::RUNNING && task->status.state <= pb::RUNNING &&
        !task->node_id.empty())
      running_on = task->node_id;
  }
  for (const auto& [service_id, task] : newest) {
    const std::string joiner = "service " + model::Of(*task).name() + " shares its namespaces";
    const constraint::Affinity tie = OwnAffinityOf(*task, store);
    out->pending |= tie.pending;
    out->expires |= tie.expires;
    if (tie.required && !tie.nodes.empty())
      RequireOneOf(tie.nodes, fmt::format("{} ({})", joiner, tie.reason), out);
    const auto service = store.Get<pb::Service>(service_id);
    if (const pb::Placement& placement = service->spec().task().placement();
        !placement.constraints().empty()) {
      RequireOneOf(NodesThatMatch(placement, store), joiner + ", and has constraints", out);
    }
    if (depth < kLongestChainOfJoiners) MakeRoomForJoiners(*task, store, depth + 1, out);
  }
  const auto node = running_on.empty() ? nullptr : store.Get<pb::Node>(running_on);
  if (!node || node->status().state() == pb::NodeStatus::DOWN ||
      node->spec().availability() != pb::NodeSpec::ACTIVE)
    return;
  // A requirement is not narrowed, because the task would wait for that node if it did not fit.
  if (!out->required && (out->nodes.empty() || out->Has(running_on))) out->nodes = {running_on};
}

}  // namespace swarm::scheduler
