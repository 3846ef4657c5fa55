#include "namespace_owners.h"

#include <algorithm>
#include <string>
#include <vector>

#include "claims.h"
#include "constraint/eligibility.h"
#include "model/namespaces.h"
#include "project_node.h"
#include "slots/sidecars.h"
#include "users.h"

namespace swarm::local_volumes {
namespace {

// Returns the task and all wanted tasks that share namespaces with it, directly or not.
std::vector<TaskPtr> TasksSharingNamespaces(const Reader& store, const TaskPtr& first) {
  std::vector<TaskPtr> out = {first};
  for (std::size_t next = 0; next < out.size(); ++next) {
    const TaskPtr task = out[next];
    std::vector<TaskPtr> others = slots::JoinerTasksOf(*task, store);
    for (const std::string& owner : model::OwnersOf(model::Of(*task)))
      others.append_range(slots::OwnerTasksOf(*task, owner, store));
    for (const TaskPtr& other : others) {
      if (IsWanted(*other) && !std::ranges::contains(out, other->id, &Task::id))
        out.push_back(other);
    }
  }
  return out;
}

bool CouldFollowTo(const Reader& store, const Task& task, const pb::Node& node) {
  const ServicePtr service = store.Get<pb::Service>(task.service_id);
  if (!service || IsTiedToOtherMachine(store, service, node.id())) return false;
  const constraint::Eligibility eligible(*service, store);
  if (!eligible.Allows(node) || !eligible.CanRun(node)) return false;
  // The task's own data may be on a third node, or still on the old one.
  return std::ranges::all_of(OwnCopies(store, task), [&node](const Copy& copy) {
    return copy.node_id() == node.id() || IsUnwritten(copy.volume()) || ProbeOf(copy).shared();
  });
}

}  // namespace

Status BringOwnersTo(Transaction& tx, const Copies& copies, WallTime now) {
  for (const Copy& written : copies) {
    const auto copy = GetCopy(tx, NameOf(written), written.node_id());
    if (!copy || StateOfNode(tx, copy->node_id()) != Copy::READY) continue;
    const NodePtr node = NodeOf(tx, *copy);
    for (const TaskPtr& waiting : WaitingUsers(tx, *copy)) {
      // No owner makes room for a job.
      if (!model::Joins(model::Of(*waiting)) || model::Of(*waiting).IsJob()) continue;
      std::vector<TaskPtr> tasks = TasksSharingNamespaces(tx, waiting);
      const auto follows = [&](const TaskPtr& task) { return CouldFollowTo(tx, *task, *node); };
      if (!std::ranges::all_of(tasks, follows)) continue;
      // The orchestrator makes the other joiners follow.
      std::erase_if(tasks, [&node](const TaskPtr& task) {
        return model::Joins(model::Of(*task)) || task->node_id == node->id();
      });
      SWARM_RETURN_IF_ERROR(StopTasks(tx, std::move(tasks), now));
    }
  }
  return Status::Ok();
}

}  // namespace swarm::local_volumes
