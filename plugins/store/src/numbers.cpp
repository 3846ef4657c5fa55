#include "numbers.h"

#include <google/protobuf/descriptor.h>

#include <string>

#include "base/strings.h"
#include "object.h"

namespace swarm::store {
namespace {

// The metrics have the same names as in SwarmKit.
std::shared_ptr<Gauge> InState(Metrics& metrics, const char* name, const char* help,
                               const std::string& state) {
  return metrics.GetGauge({name, help, {{"state", base::ToLower(state)}}});
}

}  // namespace

Numbers::Numbers(Metrics& metrics)
    : commits_(metrics.GetCounter(
          {"swarm_store_commits_total", "Transactions that this manager's store has applied"})),
      latency_(metrics.GetHistogram({"swarm_raft_transaction_latency_seconds",
                                     "Time from the proposal of a change until it is committed"})),
      waiting_(metrics.GetGauge(
          {"swarm_store_waiting_updates", "Updates that wait for their turn in the store"})),
      under_way_(metrics.GetGauge(
          {"swarm_store_proposals_under_way", "Changes that are proposed and not committed yet"})) {
  const auto* states = pb::TaskState_descriptor();
  for (int i = 0; i < states->value_count(); ++i) {
    const auto& state = *states->value(i);
    tasks_[static_cast<std::size_t>(state.number()) / kStateStep] = InState(
        metrics, "swarm_manager_tasks_total", "Tasks of the cluster by state", state.name());
  }
  const auto* conditions = pb::NodeStatus::State_descriptor();
  for (int i = 0; i < conditions->value_count(); ++i) {
    const auto& state = *conditions->value(i);
    nodes_[static_cast<std::size_t>(state.number())] =
        InState(metrics, "swarm_manager_nodes", "Nodes of the cluster by state", state.name());
  }
  for (const Table table :
       {Table::kService, Table::kNetwork, Table::kSecret, Table::kConfig, Table::kVolume}) {
    const std::string objects = std::string(TableName(table)) + "s";
    totals_[Root::Place(table)] = metrics.GetGauge(
        {"swarm_manager_" + objects + "_total", "Number of " + objects + " in the cluster"});
  }
}

void Numbers::CountTask(pb::TaskState state, double by) {
  const auto place = static_cast<std::size_t>(state) / kStateStep;
  if (place < tasks_.size() && tasks_[place]) tasks_[place]->Add(by);
}

void Numbers::CountNode(const pb::Node& node, double by) {
  const auto state = static_cast<std::size_t>(node.status().state());
  if (state < nodes_.size()) nodes_[state]->Add(by);
}

void Numbers::Count(const Root& root, const std::vector<CommitPtr>& commits) {
  for (const CommitPtr& commit : commits) {
    for (const Event& event : commit->events) {
      const bool removed = event.change == Change::kRemove;
      if (event.table == Table::kTask) {
        const Task* before = removed ? event.task.get() : event.old_task.get();
        if (before != nullptr && !removed && before->status.state == event.task->status.state)
          continue;
        if (before != nullptr) CountTask(before->status.state, -1);
        if (!removed) CountTask(event.task->status.state, 1);
      } else if (const auto* node = event.As<pb::Node>()) {
        const auto* before = removed ? node : event.OldAs<pb::Node>();
        if (before != nullptr) CountNode(*before, -1);
        if (!removed) CountNode(*node, 1);
      }
    }
  }
  for (const Table table : kTables) {
    const auto& total = totals_[Root::Place(table)];
    if (total) total->Set(static_cast<double>(root.table(table).size()));
  }
  commits_->Add(commits.size());
}

}  // namespace swarm::store
