// Decides which slots count towards the parallelism of an update. A slot counts until a task of the
// new version serves in it. That follows from the store, so it also holds for the slots that an
// earlier leader has begun to update.
#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "model/lifecycle.h"
#include "updater.h"

namespace swarm::orchestrator {
namespace {

// How often to check whether a lost node still blocks the update. Polling is needed, because no
// task event shows that a lost node has been drained.
constexpr Duration kLostNodePollInterval = std::chrono::seconds(5);
// The longest wait after the first updated slot, in which a crash of the new version can show. See
// RestOfProbation.
constexpr Duration kProbation = std::chrono::seconds(1);

}  // namespace

bool Updater::ToleratesFailures() const {
  return config_.failure_action() == pb::UpdateConfig::CONTINUE || config_.max_failure_ratio() > 0;
}

bool Updater::AnyAttempt(const View& view, const SlotKey& key, bool (*fits)(const Task&)) {
  bool found = false;
  FindInSlot(view, id_, key, [&](const TaskPtr& task) {
    found = task->created_at >= began_ && fits(*task) && up_to_date_(*task, view);
    return !found;
  });
  return found;
}

void Updater::Resume(const View& view, const Task& task) {
  const SlotKey key = SlotOf(task);
  if (ToleratesFailures() && AnyAttempt(view, key, HasFailed)) return;
  if (!IsWanted(task)) {
    // The restart policy has given the slot up, and no leader has counted that failure yet. Count
    // it now.
    if (HasFailed(task) && task.created_at >= began_) TaskEnded(task);
    return;
  }
  const auto active = std::make_shared<Active>();
  active->key = key;
  active->new_id = task.id;
  active->await = true;
  ++busy_;
  taking_over_.insert(task.id);
  Await(task, active);
}

void Updater::ReviewSlot(const SlotKey& key) {
  const bool was_restarting = restarting_.erase(key) > 0;
  const auto awaited = last_awaited_.find(key);
  if (awaited != last_awaited_.end() && waiting_.contains(awaited->second)) return;
  const ViewPtr view = tools_.context.Read();
  const Slot wanted = WantedIn(*view, key);
  if (!AnyServes(wanted, *view)) {
    for (const TaskPtr& task : wanted) {
      if (!up_to_date_(*task, *view)) {
        down_.insert(key);
      } else if (!ToleratesFailures() && !FindsNoNode(*task) && !IsKept(*task, *view)) {
        restarting_.insert(key);
        // Monitor the restarted task. Otherwise the update would wait for ever for a slot whose
        // restarts keep failing.
        if (!IsTerminal(task->status.state)) taking_over_.insert(task->id);
      }
    }
  }
  if (was_restarting && !restarting_.contains(key)) Later(Duration::zero(), &Updater::Fill);
}

// Counts the slots of a global service whose old task was replaced while the new version has not
// served anywhere yet. They count towards the parallelism even if their node is lost. The update
// normally skips a lost node, but with a broken version it could then stop the last replica.
std::size_t Updater::SlotsOnTrial() {
  if (version_runs_ || ToleratesFailures() || ModeOf(*service_) != Mode::kGlobal) return 0;
  const ViewPtr view = tools_.context.Read();
  std::set<std::string> begun;
  std::set<std::string> with_old_task;
  (void)view->FindTasks(By::Service(id_), [&](const TaskPtr& task) {
    if (!up_to_date_(*task, *view)) {
      if (IsWanted(*task)) with_old_task.insert(task->node_id);
    } else if (task->created_at >= began_ && task->status.state >= pb::ASSIGNED) {
      version_runs_ = Serves(*task) || HasDoneItsWork(*service_, *task);
      begun.insert(task->node_id);
    }
    return !version_runs_;
  });
  if (version_runs_) return 0;
  return std::ranges::count_if(begun, [&](const std::string& id) {
    const NodePtr node = view->Get<pb::Node>(id);
    return node && node->spec().availability() != pb::NodeSpec::DRAIN &&
           !with_old_task.contains(id);
  });
}

// Returns how long to wait after the first updated slot before going on. Without a health check, a
// task that crashes at its start is briefly reported as running.
Duration Updater::RestOfProbation() {
  if (pending_.empty() || ToleratesFailures() || model::HasHealthCheck(service_->spec().task()))
    return Duration::zero();
  const SteadyTime now = tools_.context.SteadyNow();
  if (!first_done_at_) first_done_at_ = now;
  return *first_done_at_ + std::min(monitor_, kProbation) - now;
}

std::size_t Updater::FreeWorkers() {
  const std::size_t taken = busy_ + restarting_.size();
  if (pending_.empty() || taken >= parallelism_) return 0;
  const std::size_t on_trial = SlotsOnTrial();
  if (on_trial < parallelism_) return parallelism_ - std::max(taken, on_trial);
  if (!std::exchange(will_fill_, true)) Later(kLostNodePollInterval, &Updater::FillAgain);
  return 0;
}

void Updater::FillAgain() {
  will_fill_ = false;
  Fill();
}

}  // namespace swarm::orchestrator
