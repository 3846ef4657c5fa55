#include "cluster_problems.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include "access/task_error.h"
#include "conditions/labels.h"
#include "kit/caller.h"
#include "kit/text.h"
#include "pki/certificate.h"
#include "plugin_list/plugin_list.h"
#include "service_advice.h"
#include "swarm/times.h"

namespace swarm::controlapi {
namespace {

using task_counts::State;
using task_counts::Verdict;

// A task that fails once is usually replaced within this time.
constexpr Duration kServicePatience = std::chrono::seconds(15);
constexpr Duration kRootWarning = std::chrono::days(30);
// A certificate takes up to a millisecond, and a client may wait.
constexpr int kParsesPerLook = 500;
// The verdict that names the failed task may come after the commit that begins a rollback.
constexpr Duration kRollbackTtl = std::chrono::seconds(6);

template <class M, class Visit>
void VisitAll(const View& view, const By& by, Visit visit) {
  // The tables have the indexes that are used here, so no search fails.
  (void)view.FindMessages(TableOf<M>::value, by, [&visit](const MessagePtr& message) {
    visit(static_cast<const M&>(*message));
    return true;
  });
}

Problem& AddProblem(const pb::Service& service, std::string key, std::string summary,
                    std::string detail, ProblemList* out) {
  const pb::Annotations& annotations = service.spec().annotations();
  out->problems.push_back({std::move(key), task_counts::IsJob(service.spec()) ? "Job" : "Service",
                           annotations.name(), std::move(summary), std::move(detail)});
  const auto stack = annotations.labels().find(access::kStackLabel);
  if (stack != annotations.labels().end()) out->problems.back().stack = stack->second;
  return out->problems.back();
}

// The end of such a problem is not told, so each update has keys of its own.
std::string UpdateKey(const pb::Service& service) {
  const pb::UpdateStatus& update = service.update_status();
  return absl::StrCat("service/", service.id(), "/update-", update.state(), "-",
                      update.started_at().seconds(), ".", update.started_at().nanos());
}

std::string WhyUpdateStopped(const pb::Service& service, const TaskPtr& failed) {
  if (failed && !failed->status.err.empty()) {
    return access::ErrorWithoutValues(failed->status.err, *failed);
  }
  return access::ErrorWithoutValues(service.update_status().message(), service.spec().task());
}

void LookAtService(const Verdict& verdict, const View& view, WallTime now, ProblemList* out) {
  const pb::Service& service = *verdict.service;
  const std::string object = "service/" + service.id();
  const bool job = task_counts::IsJob(service.spec());
  if (verdict.state == State::kFailing) {
    Problem& problem = AddProblem(service, object + "/fails", "fails", verdict.reason, out);
    problem.recovery = job ? "has completed" : "has recovered";
    problem.notify_after = kServicePatience;
    if (verdict.task) AddAdvice(verdict, *verdict.task, view, now, &problem);
  } else if (verdict.state == State::kStarting || verdict.state == State::kUpdating ||
             verdict.counts.missing > 0 || (job && verdict.state == State::kRunning)) {
    out->undecided.insert(object);
    if (const TaskPtr stuck = StuckTaskOf(service, view, now)) {
      Problem& problem = AddProblem(
          service, object + "/waits",
          stuck->status.state == pb::RUNNING ? "does not answer yet" : "cannot start a task",
          access::ErrorWithoutValues(
              stuck->status.err.empty() ? std::string(stuck->status.message) : stuck->status.err,
              *stuck),
          out);
      problem.recovery = "no longer waits";
      problem.notify_after = std::chrono::minutes(5);
      AddAdvice(verdict, *stuck, view, now, &problem);
    }
  }
  const auto update = service.update_status().state();
  // The task that has paused it may have been restarted, and have been the last to be replaced.
  const bool over =
      verdict.state >= State::kRunning &&
      ToWallTime(service.update_status().started_at()) < now - std::chrono::minutes(1);
  if (!over &&
      (update == pb::UpdateStatus::PAUSED || update == pb::UpdateStatus::ROLLBACK_PAUSED)) {
    Problem& problem = AddProblem(
        service, UpdateKey(service),
        update == pb::UpdateStatus::PAUSED ? "has a paused update" : "has a paused rollback",
        WhyUpdateStopped(service, verdict.task), out);
    problem.since = ToWallTime(service.update_status().started_at());
    problem.command = update == pb::UpdateStatus::PAUSED
                          ? RollbackCommand(problem)
                          : "swarmctl service restart " + problem.name;
  }
}

Problem& AddUrgent(Problem problem, WallTime since, ProblemList* out) {
  problem.urgent = true;
  problem.since = since;
  return out->problems.emplace_back(std::move(problem));
}

void AddAdviceOnCondition(std::string_view name, const pb::Node& node, Problem* problem) {
  const bool short_of_room = name == conditions::kLowDiskSpace || name == conditions::kLowInodes;
  const bool stops_tasks = name == conditions::kDiskFull || name == conditions::kDiskStalled ||
                           name == conditions::kGatewayFailed;
  if (!short_of_room) problem->severity = stops_tasks ? Severity::kOutage : Severity::kDegraded;
  problem->command = short_of_room || name == conditions::kDiskFull
                         ? "swarmctl image prune; swarmctl volume ls --node " + node.id()
                         : "swarmctl node inspect " + node.id();
}

void LookAtNode(const pb::Node& node, WallTime now, ProblemList* out) {
  const std::string object = "node/" + node.id();
  const auto state = node.status().state();
  // A node's object has no time for its state, but rarely changes for another reason.
  const WallTime since = ToWallTime(node.meta().updated_at());
  // A new leader does not know yet which nodes live, and only those that do report conditions.
  if (state != pb::NodeStatus::READY) out->undecided.insert(object);
  if (state == pb::NodeStatus::DOWN) {
    Problem& problem = AddUrgent({object + "/down", "Node", plugin_list::NameOf(node), "is down",
                                  node.status().message(), "is ready again"},
                                 since, out);
    problem.severity = Severity::kDegraded;
    problem.command =
        "systemctl restart swarmd   # on that machine. If it is gone: swarmctl node remove " +
        node.id();
  } else if (state == pb::NodeStatus::UNKNOWN && since < now - std::chrono::seconds(10)) {
    // The leader waits much longer before it takes the node for down.
    out->problems.push_back({.key = object + "/silent",
                             .subject = "Node",
                             .name = plugin_list::NameOf(node),
                             .summary = "has not reported to the leader",
                             .recovery = "has a known state again",
                             .notify_after = std::chrono::days(1),
                             .urgent = true,
                             .severity = Severity::kDegraded,
                             .since = since,
                             .command = "swarmctl node ls"});
  }
  for (const auto& [name, message] : conditions::Of(node)) {
    // A node can send any labels.
    if (std::ranges::count(conditions::kNames, name) == 0) continue;
    Problem& problem =
        AddUrgent({absl::StrCat(object, "/", name), "Node", plugin_list::NameOf(node),
                   "has the condition " + name, message, "no longer has the condition " + name},
                  since, out);
    AddAdviceOnCondition(name, node, &problem);
  }
}

void LookAtManagers(const View& view, ProblemList* out) {
  // They also differ during an upgrade.
  constexpr Duration kUpgradeTime = std::chrono::hours(1);
  std::vector<const pb::Node*> managers;
  VisitAll<pb::Node>(view, By::Role(pb::MANAGER),
                     [&managers](const pb::Node& node) { managers.push_back(&node); });
  const std::vector<std::string> differences = plugin_list::DifferencesOfManagers(managers);
  if (differences.empty()) return;
  out->may_lack_checks = true;
  out->problems.push_back({"cluster/plugins/differ", "The managers", "",
                           "differ, as `swarmctl plugin ls --cluster` shows", differences.front(),
                           "are alike again", kUpgradeTime});
}

void LookAtRoot(const pb::Cluster& cluster, WallTime now, ProblemList* out) {
  const auto roots = pki::ParseCertificates(cluster.root_ca().ca_cert());
  if (!roots.ok()) return;
  const WallTime end = roots->front().not_after();
  if (now < end - kRootWarning) return;
  AddUrgent(
      {"cluster/root/ends", "The cluster's root certificate", "",
       "ends at " + kit::DateText(end) + ": run `swarmctl cluster update default --rotate-ca`", "",
       "was replaced"},
      end - kRootWarning, out);
}

}  // namespace

void ClusterProblems::OnVerdicts(const task_counts::Changes& changes) {
  for (const Verdict& verdict : changes.verdicts) {
    const bool well = verdict.state > State::kRunning ||
                      (verdict.state == State::kRunning && verdict.counts.missing == 0 &&
                       !task_counts::IsJob(verdict.service->spec()));
    if (well && !verdict.task) {
      verdicts_.erase(verdict.service->id());
    } else {
      verdicts_.insert_or_assign(verdict.service->id(), verdict);
    }
  }
  for (const std::string& id : changes.removed) verdicts_.erase(id);
}

// Nothing in the store says afterwards that a rollback was automatic. Such a one continues the
// update that has failed, while one that a user asks for has a new start.
void ClusterProblems::OnCommit(const Commit& commit, WallTime now) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kService || !event.old_object) continue;
    const auto service = std::static_pointer_cast<const pb::Service>(event.object);
    const auto& before = static_cast<const pb::Service&>(*event.old_object).update_status();
    const auto& after = service->update_status();
    if (before.state() == pb::UpdateStatus::UPDATING &&
        after.state() == pb::UpdateStatus::ROLLBACK_STARTED &&
        before.started_at().seconds() == after.started_at().seconds() &&
        before.started_at().nanos() == after.started_at().nanos()) {
      rollbacks_[service->id()] = {service, now};
    }
  }
}

ProblemList ClusterProblems::Look(const View& view, WallTime now) {
  ProblemList out;
  LookAtNodes(view, now, &out);
  VisitAll<pb::Cluster>(view, By::All(),
                        [&](const pb::Cluster& cluster) { LookAtRoot(cluster, now, &out); });
  LookAtManagers(view, &out);
  LookAtRollbacks(now, &out);
  for (const auto& one : verdicts_) LookAtService(one.second, view, now, &out);
  return out;
}

void ClusterProblems::LookAtRollbacks(WallTime now, ProblemList* out) {
  for (auto& [id, rollback] : rollbacks_) {
    const pb::Service& service = *rollback.service;
    const auto verdict = verdicts_.find(id);
    const TaskPtr failed = verdict != verdicts_.end() ? verdict->second.task : nullptr;
    Problem& problem =
        AddProblem(service, UpdateKey(service), "is rolled back, because its update has failed",
                   WhyUpdateStopped(service, failed), out);
    problem.since = rollback.seen_at;
    problem.command = "swarmctl service ps --all " + problem.name;
  }
  std::erase_if(rollbacks_,
                [now](const auto& one) { return now - one.second.seen_at >= kRollbackTtl; });
}

void ClusterProblems::LookAtNodes(const View& view, WallTime now, ProblemList* out) {
  if (certificates_.size() > view.Count(Table::kNode))
    std::erase_if(certificates_,
                  [&view](const auto& one) { return !view.Get<pb::Node>(one.first); });
  int parsed = 0;
  VisitAll<pb::Node>(view, By::All(), [&](const pb::Node& node) {
    LookAtNode(node, now, out);
    if (LookAtCertificate(node, parsed < kParsesPerLook, now, out)) ++parsed;
  });
}

// A node renews its certificate before four fifths of its life are over.
bool ClusterProblems::LookAtCertificate(const pb::Node& node, bool may_parse, WallTime now,
                                        ProblemList* out) {
  const std::string& pem = node.certificate().certificate();
  const std::size_t hash = std::hash<std::string>()(pem);
  NodeCertificate& known = certificates_[node.id()];
  const bool parse = known.hash != hash && may_parse;
  if (parse) {
    known = {hash};
    if (const auto chain = pki::ParseCertificates(pem); chain.ok()) {
      known.end = chain->front().not_after();
      known.warn_at = known.end - (known.end - chain->front().not_before()) / 10;
    }
  }
  if (known.hash == hash && now < known.warn_at) return parse;
  const std::string object = "certificate/" + node.id();
  // After the end, a manager has signed itself a new one, which is not stored, or the node is down.
  if (known.hash != hash || now >= known.end) {
    out->undecided.insert(object);
  } else {
    AddUrgent({object + "/ends", "The certificate of node", plugin_list::NameOf(node),
               "ends at " + kit::DateText(known.end) +
                   ", and the node has not renewed it: start the node, or see its log",
               "", "was renewed"},
              known.warn_at, out)
        .command = "swarmctl node inspect " + node.id();
  }
  return parse;
}

}  // namespace swarm::controlapi
