#include "task_counts/list_view.h"

#include <algorithm>

namespace swarm::task_counts {
namespace {

Status NoIndex() { return {Code::kInvalidArgument, "invalid find argument type"}; }

}  // namespace

ListView::ListView(const std::vector<TaskPtr>& tasks, Nodes nodes) : nodes_(std::move(nodes)) {
  for (const TaskPtr& task : tasks) {
    by_slot_[{task->service_id, task->slot}].push_back(task);
    by_node_[task->node_id].push_back(task);
    if (nodes_.contains(task->node_id)) continue;
    auto node = std::make_shared<pb::Node>();
    node->set_id(task->node_id);
    nodes_[task->node_id] = std::move(node);
  }
}

MessagePtr ListView::GetMessage(Table table, std::string_view id) const noexcept {
  const auto found = nodes_.find(id);
  return table == Table::kNode && found != nodes_.end() ? found->second : nullptr;
}

Status ListView::FindMessages(Table table, const By& by,
                              Function<bool(const MessagePtr&)> visit) const noexcept {
  if (table != Table::kNode || by.kind != By::Kind::kAll) return NoIndex();
  for (const auto& [id, node] : nodes_) {
    if (!visit(node)) break;
  }
  return Status::Ok();
}

Status ListView::FindTasks(const By& by, Function<bool(const TaskPtr&)> visit) const noexcept {
  const auto visit_entry = [&visit](const auto& entry) {
    return std::ranges::all_of(entry.second, [&](const TaskPtr& task) { return visit(task); });
  };
  if (by.kind == By::Kind::kAll) {
    (void)std::ranges::all_of(by_node_, visit_entry);
  } else if (by.kind == By::Kind::kNode) {
    if (const auto found = by_node_.find(by.text); found != by_node_.end()) visit_entry(*found);
  } else if (by.kind == By::Kind::kSlot) {
    const auto found = by_slot_.find({by.text, by.number});
    if (found != by_slot_.end()) visit_entry(*found);
  } else {
    return NoIndex();
  }
  return Status::Ok();
}

}  // namespace swarm::task_counts
