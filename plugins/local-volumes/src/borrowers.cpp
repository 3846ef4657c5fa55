#include "borrowers.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "claims.h"
#include "model/lenders.h"
#include "users.h"

namespace swarm::local_volumes {
namespace {

// Returns the newest task of the lender's lowest slot, or all wanted tasks of a global lender.
std::vector<TaskPtr> LendingTasksOf(const Reader& store, const pb::Service& lender) {
  std::vector<TaskPtr> tasks = TasksOf(store, By::Service(lender.id()));
  const bool is_global = model::Of(lender).IsGlobal();
  std::erase_if(tasks, [is_global](const TaskPtr& task) {
    return task->desired_state == pb::REMOVE || (is_global && task->node_id.empty());
  });
  if (is_global || tasks.empty()) return tasks;
  return {*std::ranges::min_element(tasks, [](const TaskPtr& a, const TaskPtr& b) {
    return a->slot != b->slot ? a->slot < b->slot : a->created_at > b->created_at;
  })};
}

// The result is sorted. An optional lender counts only where its anonymous volumes hold data.
std::vector<std::string> NodesOfLender(const Reader& store, const model::Lender& lender,
                                       const Task& borrower) {
  std::vector<std::string> nodes;
  const ServicePtr service = FindService(store, lender.service);
  if (!service || !model::MayLend(model::Of(*service), model::Of(borrower))) return nodes;
  for (const TaskPtr& task : LendingTasksOf(store, *service)) {
    if (!lender.optional) {
      if (!task->node_id.empty()) nodes.push_back(task->node_id);
      continue;
    }
    for (const Copy& copy : OwnCopies(store, *task)) {
      if (copy.volume().has_slot() && !IsUnwritten(copy.volume())) nodes.push_back(copy.node_id());
    }
  }
  std::ranges::sort(nodes);
  nodes.erase(std::ranges::unique(nodes).begin(), nodes.end());
  return nodes;
}

}  // namespace

constraint::Affinity WithLenders(constraint::Affinity own, const Task& task, const Reader& store) {
  if (own.pending || !model::Borrows(model::Of(task))) return own;
  // The node reports a label that cannot be read.
  const auto lenders = model::LendersOf(model::Of(task));
  if (!lenders.ok()) return own;
  for (const model::Lender& lender : *lenders) {
    if (own.required && own.nodes.empty()) break;
    std::vector<std::string> nodes = NodesOfLender(store, lender, task);
    if (lender.optional && nodes.empty()) continue;
    std::vector<std::string> common = nodes;
    std::erase_if(common, [&own](const std::string& id) { return !own.Has(id); });
    const bool is_torn = own.required && common.empty() && !nodes.empty();
    own.reason =
        fmt::format("it mounts the volumes of service {}, {}", lender.service,
                    nodes.empty() ? "which has no task on any node"
                    : is_torn ? "but its other data is on another node; see `swarmctl volume ls`"
                              : "so it needs that service's node");
    own.nodes = std::move(own.required || !common.empty() ? common : nodes);
    own.required = true;
    // No event of this task tells that the lender has moved.
    own.expires = true;
  }
  return own;
}

}  // namespace swarm::local_volumes
