// Comparing all containers of this node with what is known of them.
#include <utility>
#include <vector>

#include "core.h"
#include "names.h"

namespace swarm::executor_docker {
namespace {

constexpr std::chrono::seconds kOrphanGrace(10);
constexpr Duration kBeforeComparing = std::chrono::milliseconds(500);

engine::Request ListOf(const std::string& node_id) {
  engine::Request list = engine::Request::Get("/containers/json");
  list.query.emplace_back("all", "1");
  list.query.emplace_back(
      "filters", engine::Filters({{"label", {std::string(kLabelNodeId) + "=" + node_id}}}));
  return list;
}

Result<std::vector<ContainerRow>> RowsOf(const engine::Reply& reply) {
  if (!reply.ok()) return reply.status;
  SWARM_ASSIGN_OR_RETURN(const nlohmann::json body, reply.Json());
  return ParseContainerList(body);
}

}  // namespace

void Core::Retain(std::set<std::string> tasks) {
  retained_ = std::move(tasks);
  BeginCleanUp();
}

void Core::BeginCleanUp() {
  if (!events_ || !events_->connected() || clean_up_.busy()) return;
  if (retained_ || !unfinished_.empty()) clean_up_.Run(CleanUp(), [](bool) {});
}

Async<bool> Core::CleanUp() {
  const bool finished = co_await FinishRemovals();
  if (!finished || !retained_) co_return finished;
  co_return co_await Sweep();
}

// The agent tries a few times only, and an engine that restarts takes longer.
Async<bool> Core::FinishRemovals() {
  const std::map<std::string, HandlePtr> begun = unfinished_;
  for (const auto& [id, handle] : begun) {
    // Otherwise the node was given the task once more.
    if (!handles_.contains(id)) {
      const StepResult removed = co_await Remove(*handle);
      if (removed.status.code() == Code::kUnavailable) co_return false;
      if (!removed.status.ok()) {
        parts_.log.Warn("cleaning up after a task failed",
                        {{"task.id", id}, {"error", removed.status.message()}});
        continue;
      }
    }
    unfinished_.erase(id);
  }
  co_return true;
}

// Only containers with this node's label count, so those of other nodes and clusters on the same
// engine are safe, and so is what its users run.
Async<bool> Core::Sweep() {
  if (node_id_.empty()) co_return false;
  const std::set<std::string> owned = *retained_;
  engine::Request list = ListOf(node_id_);
  const engine::Reply reply = co_await link_->Ask(std::move(list));
  const auto rows = RowsOf(reply);
  if (!rows.ok()) co_return false;  // again when the engine is back
  bool clean = true;
  for (const ContainerRow& row : *rows) {
    if (row.task_id.empty() || owned.contains(row.task_id)) continue;
    if (handles_.contains(row.task_id)) continue;
    unmarked_networks_.insert(row.unmarked_networks.begin(), row.unmarked_networks.end());
    parts_.log.Info("removing a container that no task owns",
                    {{"container.id", row.id}, {"task.id", row.task_id}});
    if (row.state == RunState::kRunning) (void)co_await SendStop(row.id, kOrphanGrace);
    const StepResult removed = co_await SendRemove(row.id, row.volumes);
    clean = clean && removed.status.ok();
  }
  if (parts_.machine.payloads) {
    std::set<std::string> keep = owned;
    for (const auto& [id, handle] : handles_) keep.insert(id);
    parts_.machine.payloads->Retain(node_id_, keep);
  }
  (void)co_await SweepNetworks();
  // A newer list may have come meanwhile.
  if (clean && retained_ == owned) retained_.reset();
  co_return clean;
}

void Core::CompareSoon() {
  if (compare_timer_) return;
  compare_timer_ = loop_->After(kBeforeComparing, [this] {
    auto fired = std::move(compare_timer_);
    if (events_->connected()) compare_.Run(CompareAll(), [](bool) {});
  });
}

// Whatever fails is tried again at the next poll.
Async<bool> Core::LookAround() {
  if (compose_) (void)co_await compose_->Observe();
  if (images_) (void)co_await images_->RemoveHeldCopies();
  co_return true;
}

Async<bool> Core::CompareAll() {
  if (node_id_.empty()) co_return false;
  engine::Request list = ListOf(node_id_);
  const engine::Reply reply = co_await link_->Ask(std::move(list));
  if (reply.engine_down()) {
    events_->Distrust();
    co_return false;
  }
  const auto rows = RowsOf(reply);
  if (!rows.ok()) co_return false;
  std::map<std::string, RunState> states;
  for (const ContainerRow& row : *rows) {
    states.emplace(row.id, row.state);
    const auto owner = handles_.find(row.task_id);
    if (row.state == RunState::kRunning && owner != handles_.end() && owner->second->ended) {
      StopAgain(*owner->second, row.id);
    }
  }
  for (const auto& [id, handle] : handles_) {
    if (handle->container_id.empty()) continue;
    const auto found = states.find(handle->container_id);
    if (found == states.end() || found->second != handle->seen) handle->changed.Raise();
  }
  BeginCleanUp();
  co_return true;
}

}  // namespace swarm::executor_docker
