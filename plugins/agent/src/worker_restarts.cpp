// Restarts tasks locally while no manager can replace them. A restarted task keeps its ID.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "conditions/task_status.h"
#include "model/service.h"
#include "proc_files.h"
#include "swarm/task.h"
#include "task_io/restartable.h"
#include "worker.h"

namespace swarm::agent {
namespace {

// The node restarts tasks itself after this long without a session. That is longer than an election
// or a manager's restart takes.
constexpr Duration kLocalRestartsAfter = std::chrono::seconds(5);
// Whatever the policy says, a task that fails at once must not keep the machine busy.
constexpr Duration kShortestRestartDelay = std::chrono::seconds(1);
constexpr Duration kWritePoll = std::chrono::milliseconds(50);

task_io::Restartable* RestartableOf(const std::shared_ptr<TaskRunner>& runner) {
  return runner ? dynamic_cast<task_io::Restartable*>(runner->controller()) : nullptr;
}

Status CheckSecretsAndConfigs(const pb::Task& task, const Dependencies& dependencies) {
  const pb::ContainerSpec& spec = task.spec().container();
  bool all = true;
  for (const auto& secret : spec.secrets()) all &= dependencies.Secret(secret.secret_id()).ok();
  for (const auto& config : spec.configs()) all &= dependencies.Config(config.config_id()).ok();
  if (all) return Status::Ok();
  return {Code::kFailedPrecondition, "its secrets or configs are no longer in this node's memory"};
}

}  // namespace

void Worker::SetConnected(bool connected) {
  if (connected) {
    alone_ = false;
    alone_timer_.reset();
  } else if (!alone_timer_) {
    alone_timer_ = parts_.loop.After(kLocalRestartsAfter, [this] {
      alone_ = true;
      for (const auto& [id, entry] : tasks_) PlanRestart(id);
    });
  }
}

std::optional<Duration> Worker::RestartDelay(const std::string& id) const {
  const auto found = tasks_.find(id);
  if (!alone_ || refusing_ || shutdown_began_ || found == tasks_.end()) return std::nullopt;
  const Entry& entry = found->second;
  // Tasks of jobs, whose desired state is COMPLETE, are not restarted. The managers may replace
  // such a task too, and the job would then run twice.
  if (!IsTerminal(entry.status.state()) || RestartableOf(entry.runner) == nullptr ||
      entry.runner->desired() != pb::RUNNING || entry.external || IsOfEarlierBoot(entry)) {
    return std::nullopt;
  }
  const pb::Task task = entry.Parse();
  if (slots_->IsTaken(task)) return std::nullopt;
  const bool has_exited = conditions::ExitOf(entry.status.err()).has_value();
  if (!model::Of(task).restart().Follows(entry.status.state(), has_exited)) return std::nullopt;
  return RestartDelayOf(task, entry.status.state(),
                        entry.restarts ? entry.restarts->history : RestartHistory(), entry.changed);
}

void Worker::PlanRestart(const std::string& id) {
  const std::optional<Duration> delay = RestartDelay(id);
  if (!delay) return;
  Entry& entry = tasks_.at(id);
  if (!entry.restarts) entry.restarts = std::make_unique<Restarts>();
  const Duration left = *delay - (parts_.clock.SteadyNow() - entry.changed);
  entry.restarts->timer = parts_.loop.After(std::max(left, kShortestRestartDelay), [this, id] {
    if (!RestartDelay(id)) return;
    const auto fired = std::move(tasks_.at(id).restarts->timer);
    const VolumeStores stores = VolumeStoresOf(parts_.executors);
    if (stores.empty() || !model::Of(tasks_.at(id).Parse()).HasMounts())
      return PrepareRestart(id, {});
    ListStores(stores, false, parts_.weak_loop, weak_from_this(),
               [this, id](const VolumeLists& lists) { PrepareRestart(id, lists); });
  });
}

void Worker::PrepareRestart(const std::string& id, const VolumeLists& lists) {
  if (!RestartDelay(id)) return;
  // Try again later if the agent's writes have not reached the disk. On a full or hung disk the
  // start would block, and returning managers would consider the task running.
  if (!parts_.writer->written()) return PlanRestart(id);
  const Entry& entry = tasks_.at(id);
  const VolumeStores stores = VolumeStoresOf(parts_.executors);
  for (std::size_t i = 0; i < lists.size(); ++i) {
    if (!lists[i].ok() && stores[i].executor == entry.executor) return PlanRestart(id);
  }
  pb::Task task = entry.Parse();
  Status allowed =
      CheckSecretsAndConfigs(task, TaskDependencies(parts_.dependencies, task, entry.data, node_));
  if (allowed.ok()) allowed = Expand(&task);
  if (allowed.ok())
    allowed = CheckStorageIsLocal(task, lists, ReadProc(parts_.files, "self/mounts"));
  if (!allowed.ok()) {
    return parts_.log.Notice("A task has ended, and only a manager can restart it",
                             {{"task.id", id}, {"reason", allowed.message()}});
  }
  RestartableOf(entry.runner)
      ->ForgetRun(Bind(parts_.weak_loop, weak_from_this(), [this, id](const Status& forgotten) {
        forgotten.ok() ? Restart(id) : PlanRestart(id);
      }));
}

void Worker::Restart(const std::string& id) {
  if (!RestartDelay(id) || !tasks_.at(id).restarts) return;
  Entry& entry = tasks_.at(id);
  Restarts& restarts = *entry.restarts;
  pb::Task task = entry.Parse();
  RecordRestart(task, parts_.clock.SteadyNow(), &restarts.history);
  restarts.reason = entry.status.err().empty() ? "exit code 0" : entry.status.err();
  const std::string count = std::to_string(restarts.history.count);
  parts_.log.Notice("Restarting a task, because no manager answers",
                    {{"task.id", id},
                     {"service", task.service_annotations().name()},
                     {"attempt", count},
                     {"reason", restarts.reason}});
  // Drop the unsent report of the task's exit. The managers never move a task back to an earlier
  // state, so they must not learn of that exit.
  parts_.forget(id);
  // End the old runner under a key with a suffix, because the new runner takes over the task's ID.
  EndRunner(id + "." + count, std::exchange(entry.runner, nullptr), false);
  entry.hooks = conditions::HookProgress::kNone;
  entry.status.Clear();
  entry.status.set_state(pb::ASSIGNED);
  Store(id, entry);
  Resolve(id, &entry, std::move(task));
  Begin(id);
}

// The restart must be on disk first. Otherwise a restarted agent would read that the task has
// ended, and start the slot's next task beside it.
Status Worker::CheckRestartIsStored(const std::string& id, bool starts) {
  const Entry& entry = tasks_.at(id);
  if (!starts || entry.restart_count() == 0 || parts_.writer->written()) return Status::Ok();
  entry.restarts->timer = parts_.loop.After(kWritePoll, [this, id] {
    const auto fired = std::move(tasks_.at(id).restarts->timer);
    Continue(id);
  });
  return {Code::kUnavailable, ""};
}

void Worker::Entry::MentionRestarts() {
  const std::uint64_t count = restart_count();
  if (count == 0 || status.state() != pb::RUNNING ||
      conditions::ReasonOfMessage(status.message()) != conditions::TaskReason::kStarted)
    return;
  status.set_message(conditions::TextOf(conditions::TaskReason::kRestartedLocally) +
                     std::to_string(count) + (count == 1 ? " time" : " times") +
                     " without a manager" +
                     (restarts->reason.empty() ? "" : ", after " + restarts->reason));
}

}  // namespace swarm::agent
