#include "service_problems.h"

#include <absl/strings/str_cat.h>

#include <chrono>
#include <utility>

#include "access/task_error.h"
#include "conditions/node_status.h"
#include "kit/caller.h"
#include "model/service.h"
#include "node_problems.h"
#include "plugin_list/plugin_list.h"
#include "slots/standbys.h"
#include "swarm/times.h"

namespace swarm::controlapi {
namespace {

using task_counts::State;
using task_counts::Verdict;

// A task that fails once is usually replaced within this time.
constexpr Duration kServiceNotifyDelay = std::chrono::seconds(15);

// Returns a problem key that is unique to this update. An update's problem has no `recovery` text,
// and the key of a problem without that text must not be reused.
std::string UpdateKey(const pb::Service& service) {
  const pb::UpdateStatus& update = service.update_status();
  return ProblemKey("service", service.id(),
                    "update-" + absl::StrCat(update.state(), "-", update.started_at().seconds(),
                                             ".", update.started_at().nanos()));
}

std::string WhyUpdateStopped(const pb::Service& service, const TaskPtr& failed) {
  if (failed && !failed->status.err.empty()) {
    return access::ErrorWithoutValues(failed->status.err, *failed);
  }
  return access::ErrorWithoutValues(service.update_status().message(), service.spec().task());
}

// Returns a node that has stopped reporting while a task of the service may still serve on it.
std::shared_ptr<const pb::Node> UnreachableNodeOf(const pb::Service& service, const View& view,
                                                  const LeaderFacts& facts) {
  constexpr int kTasksRead = 100;
  std::shared_ptr<const pb::Node> unreachable_node;
  int read = 0;
  (void)view.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    const bool ran = task->status.state == pb::RUNNING && task->desired_state <= pb::COMPLETE;
    const auto node = ran ? view.Get<pb::Node>(task->node_id) : nullptr;
    if (node && slots::KeepsTasks(*node) && facts.TunnelTo(*node) != LeaderFacts::Tunnel::kSilent)
      unreachable_node = node;
    return !unreachable_node && ++read < kTasksRead;
  });
  return unreachable_node;
}

Problem ProblemOfUnreachableNode(const pb::Service& service, const pb::Node& unreachable_node,
                                 const LeaderFacts& facts) {
  const bool answers = facts.TunnelTo(unreachable_node) == LeaderFacts::Tunnel::kAnswers;
  Problem problem =
      ProblemOf(service, ProblemKey("service", service.id(), "unwatched"), "is not monitored",
                "its node " + plugin_list::NameOf(unreachable_node) +
                    " does not report to the leader, and no other node can take over. " +
                    (answers ? "The machine answers, so the task probably still serves"
                             : "The task may still serve"));
  problem.recovery = "is monitored again";
  // Notify late: the node's own problem is notified at once, which is enough for a short outage.
  problem.notify_after = std::chrono::minutes(5);
  problem.severity = Severity::kDegraded;
  problem.since = ToWallTime(unreachable_node.meta().updated_at());
  problem.command = conditions::HasMissedMove(unreachable_node) ? "swarmctl join " + facts.address
                                                                : kRestartSwarmd;
  problem.run_on = unreachable_node.id();
  return problem;
}

Problem ProblemOfWait(const pb::Service& service, std::string summary, std::string detail) {
  Problem problem = ProblemOf(service, ProblemKey("service", service.id(), "waits"),
                              std::move(summary), std::move(detail));
  problem.recovery = "is no longer waiting";
  problem.notify_after = std::chrono::minutes(5);
  return problem;
}

// `task` is the task that causes the problem.
void AddWithAdvice(Problem problem, const Verdict& verdict, const Task& task, const View& view,
                   const LeaderFacts& facts, WallTime now, ProblemList* out) {
  AddAdvice(verdict, task, view, now, &problem);
  if (const auto unreachable_node = UnreachableNodeOf(*verdict.service, view, facts)) {
    const bool is_the_cause = task.node_id == unreachable_node->id() ||
                              (slots::IsStandby(task) && task.status.state < pb::ASSIGNED);
    if (is_the_cause)
      problem = ProblemOfUnreachableNode(*verdict.service, *unreachable_node, facts);
    problem.severity = std::min(problem.severity, Severity::kDegraded);
  }
  out->problems.push_back(std::move(problem));
}

void AddServiceWithoutNode(const pb::Service& service, const View& view, const LeaderFacts& facts,
                           WallTime now, ProblemList* out) {
  // The orchestrator may not have created the tasks of a new definition yet.
  if (now < ToWallTime(service.meta().updated_at()) + kServiceNotifyDelay) {
    out->undecided.insert("service/" + service.id());
    return;
  }
  if (const auto node = UnreachableNodeOf(service, view, facts)) {
    out->problems.push_back(ProblemOfUnreachableNode(service, *node, facts));
    return;
  }
  Problem& problem = out->problems.emplace_back(ProblemOf(
      service, ProblemKey("service", service.id(), "nowhere"), "runs on no node",
      "no active node meets its constraints, has its platform, executor and networks, and allows "
      "its privileges. Change the service or a node, or remove the service"));
  problem.recovery = "has a node again";
  problem.notify_after = kServiceNotifyDelay;
  problem.command = "swarmctl service inspect " + problem.name;
  // It is an outage only if the service has a task. A service that never had a task may be waiting
  // for nodes that join later.
  (void)view.FindTasks(By::Service(service.id()), [&problem](const TaskPtr& /*task*/) {
    problem.severity = Severity::kOutage;
    return false;
  });
}

void AddIfPaused(const Verdict& verdict, WallTime now, ProblemList* out) {
  const pb::Service& service = *verdict.service;
  const auto update = service.update_status().state();
  // Do not report an old paused update of a service that is running. The update may in fact be
  // complete: the task that paused it may have been the last to be replaced, and may have been
  // restarted since.
  const bool over =
      verdict.state >= State::kRunning &&
      ToWallTime(service.update_status().started_at()) < now - std::chrono::minutes(1);
  if (over || (update != pb::UpdateStatus::PAUSED && update != pb::UpdateStatus::ROLLBACK_PAUSED))
    return;
  Problem& problem = out->problems.emplace_back(ProblemOf(
      service, UpdateKey(service),
      update == pb::UpdateStatus::PAUSED ? "has a paused update" : "has a paused rollback",
      WhyUpdateStopped(service, verdict.task)));
  problem.since = ToWallTime(service.update_status().started_at());
  problem.command = update == pb::UpdateStatus::PAUSED ? RollbackCommand(problem)
                                                       : "swarmctl service restart " + problem.name;
}

}  // namespace

Problem ProblemOf(const pb::Service& service, std::string key, std::string summary,
                  std::string detail) {
  const pb::Annotations& annotations = service.spec().annotations();
  Problem out{std::move(key), model::Of(service).IsJob() ? "Job" : "Service", annotations.name(),
              std::move(summary), std::move(detail)};
  out.stack = model::StackOf(service);
  return out;
}

void FindServiceProblems(const Verdict& verdict, const std::optional<Downtime>& downtime,
                         const View& view, const LeaderFacts& facts, WallTime now,
                         ProblemList* out) {
  const pb::Service& service = *verdict.service;
  const bool job = model::Of(service).IsJob();
  if (verdict.state == State::kFailing && verdict.task) {
    Problem problem = ProblemOf(service, ProblemKey("service", service.id(), "fails"), "is failing",
                                verdict.reason);
    if (!verdict.crash_loop.empty()) {
      problem.summary = verdict.crash_loop;
      problem.detail.erase(0, (verdict.crash_loop + ": ").size());
    }
    problem.recovery = job ? "has completed" : "has recovered";
    problem.notify_after = kServiceNotifyDelay;
    AddWithAdvice(std::move(problem), verdict, *verdict.task, view, facts, now, out);
  } else if (RunsNowhere(verdict)) {
    AddServiceWithoutNode(service, view, facts, now, out);
  } else if (verdict.state == State::kStarting || verdict.state == State::kUpdating ||
             verdict.counts.missing > 0 || (job && verdict.state == State::kRunning)) {
    out->undecided.insert("service/" + service.id());
    if (const TaskPtr stuck = StuckTaskOf(service, view, now)) {
      const std::string why =
          stuck->status.err.empty() ? std::string(stuck->status.message) : stuck->status.err;
      Problem problem = ProblemOfWait(
          service,
          stuck->status.state == pb::RUNNING ? "does not answer yet" : "cannot start a task",
          access::ErrorWithoutValues(why, *stuck));
      AddWithAdvice(std::move(problem), verdict, *stuck, view, facts, now, out);
    } else if (downtime && (downtime->is_unplanned || downtime->since < now - kSettleTime)) {
      const Task& next = *downtime->next;
      const bool is_checked =
          next.status.state == pb::STARTING && model::HasHealthCheck(*next.spec);
      Problem problem = ProblemOfWait(service, "has no running task",
                                      is_checked ? "its new task has not passed a health check yet"
                                                 : "its new task has not started yet");
      AddWithAdvice(std::move(problem), verdict, next, view, facts, now, out);
      out->problems.back().since = downtime->since;
    }
  }
  AddIfPaused(verdict, now, out);
}

Problem ProblemOfRollback(const pb::Service& service, const TaskPtr& failed) {
  Problem problem =
      ProblemOf(service, UpdateKey(service), "is rolled back, because its update failed",
                WhyUpdateStopped(service, failed));
  problem.command = "swarmctl service ps --all " + problem.name;
  return problem;
}

}  // namespace swarm::controlapi
