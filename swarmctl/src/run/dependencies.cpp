#include "run/dependencies.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

#include "conditions/task_status.h"
#include "manager/resolve.h"
#include "model/service.h"
#include "output/meter.h"
#include "run/task_wait.h"
#include "stacks/deploy.h"
#include "tasks/task_reason.h"

namespace swarm::ctl {
namespace {

using convert::Condition;

// A service's `pre_start` steps stand between it and its dependencies, and `run` skips the steps.
std::map<std::string, convert::Need> NeedsOf(const convert::Stack& stack, const std::string& key) {
  std::map<std::string, convert::Need> out;
  for (const auto& [other, service] : stack.services) {
    if (other == key || service.pre_start_of == key) out.insert_range(service.needs);
  }
  for (const auto& [other, service] : stack.services) {
    if (service.pre_start_of == key) out.erase(other);
  }
  return out;
}

// Judges the newest task of each replica. A task is RUNNING only once it is healthy.
Result<bool> MeetsCondition(const pb::Service& service, Condition condition,
                            std::vector<pb::Task> tasks) {
  const bool is_global = model::Of(service).IsGlobal();
  std::ranges::sort(tasks, {}, [](const pb::Task& task) {
    return std::pair(task.meta().created_at().seconds(), task.meta().created_at().nanos());
  });
  std::map<std::pair<std::uint64_t, std::string>, pb::Task> newest;
  for (pb::Task& task : tasks) {
    const bool is_of_earlier_run =
        task.job_iteration().index() < service.job_status().job_iteration().index();
    if (is_of_earlier_run || task.desired_state() == pb::REMOVE) continue;
    const auto replica = std::pair(task.slot(), is_global ? task.node_id() : "");
    newest[replica] = std::move(task);
  }
  const bool has_no_replicas =
      service.spec().has_replicated() && service.spec().replicated().replicas() == 0;
  bool is_met = !newest.empty() || has_no_replicas;
  for (const pb::Task& task : newest | std::views::values) {
    const pb::TaskState state = task.status().state();
    // A node that is drained or down keeps its last task of a global service.
    const bool is_withdrawn =
        is_global && task.desired_state() > pb::COMPLETE &&
        (state <= pb::RUNNING || state == pb::SHUTDOWN || state == pb::ORPHANED);
    if (is_withdrawn) continue;
    const std::string& error = task.status().err();
    const bool is_unhealthy =
        condition == Condition::kHealthy && conditions::IsUnready(state, error);
    if (!is_unhealthy && state == (condition == Condition::kHealthy ? pb::RUNNING : pb::COMPLETE))
      continue;
    if (state > pb::RUNNING || is_unhealthy || (state == pb::PENDING && !error.empty()))
      return Status(Code::kFailedPrecondition, ReasonOf(task));
    is_met = false;
  }
  return is_met;
}

Status AwaitCondition(Invocation& run, const std::string& name, Condition condition) {
  SWARM_ASSIGN_OR_RETURN(const pb::Service service, FindService(run.client, name));
  Meter meter(run, "Waiting for " + Escaped(name));
  const auto judge = [&](const std::vector<pb::Task>& tasks) {
    meter.Text(condition == Condition::kHealthy ? "not healthy yet" : "not complete yet");
    return MeetsCondition(service, condition, tasks);
  };
  const Status status = AwaitTasks(run, service.id(), judge);
  if (status.code() != Code::kFailedPrecondition) return status;
  return status.WithContext("dependency failed to start: service " + Escaped(name));
}

}  // namespace

Status StartDependencies(Invocation& run, const convert::Stack& stack, const std::string& key,
                         convert::Recreation recreation) {
  auto needs = NeedsOf(stack, key);
  if (run.flags.Bool("no-deps")) needs.clear();
  UpOptions options{.removes_orphans = run.flags.Bool("remove-orphans")};
  if (needs.empty() && !options.removes_orphans) return Status::Ok();
  options.scope.services = needs | std::views::keys | std::ranges::to<std::vector>();
  options.scope.of_named = options.scope.of_dependencies = recreation;
  SWARM_RETURN_IF_ERROR(BringUp(run, stack, options));
  if (run.flags.Bool("dry-run")) return Status::Ok();
  for (const auto& [other, need] : needs) {
    if (need.condition == Condition::kStarted) continue;
    Status met = AwaitCondition(run, convert::ServiceName(stack.name, other), need.condition);
    if (met.ok()) continue;
    if (need.required || met.code() != Code::kFailedPrecondition) return met;
    run.Warn("optional " + met.message());
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
