// The order of a rollout's steps.
#include "rollout/rollout.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "model/service.h"

namespace swarm::rollout {
namespace {

const char* PastTenseOf(const api::ReleasePlan::Step& step) {
  switch (step.action()) {
    case api::ReleasePlan::NONE:
      return "unchanged";
    case api::ReleasePlan::UPDATE:
      return "updated";
    case api::ReleasePlan::RERUN:
      return model::Of(step.spec()).IsJob() ? "runs again, because its last run failed"
                                            : "restarts its failed tasks";
    case api::ReleasePlan::REPEAT:
      return "runs again, because a service that waits for it changes or has a newer image";
    case api::ReleasePlan::REDO:
      return "runs again, because its data was restored or starts empty";
    default:
      return "created";
  }
}

// Whether the service's state counts for the release's outcome. Runs that a schedule starts do not.
bool IsJudged(const api::ReleasePlan::Step& step) {
  return step.action() == api::ReleasePlan::NONE ? !model::Of(step.spec()).IsScheduledJob()
                                                 : !model::Of(step.spec()).RunsOnlyOnSchedule();
}

}  // namespace

api::RolloutEvent EventOf(api::RolloutEvent::Kind kind, const std::string& text) {
  api::RolloutEvent out;
  out.set_kind(kind);
  out.set_text(text);
  return out;
}

api::RolloutEvent FailureEvent(const Status& failure) {
  api::RolloutEvent out = EventOf(api::RolloutEvent::FAILURE, failure.message());
  out.set_code(static_cast<std::uint32_t>(failure.code()));
  return out;
}

api::Release::State OutcomeOf(const Status& result, bool waited) {
  if (result.ok()) return waited ? api::Release::CONVERGED : api::Release::DEPLOYING;
  return result.code() == Code::kAborted ? api::Release::FAILED : api::Release::INTERRUPTED;
}

Rollout::Rollout(api::ReleasePlan plan, const std::set<std::string>& failing)
    : plan_(std::move(plan)), nodes_(plan_.steps_size()) {
  for (int i = 0; i < plan_.steps_size(); ++i)
    nodes_[i].was_failing =
        !ChangesService(plan_.steps(i)) && failing.contains(NameOf(plan_.steps(i)));
  for (int i = 0; i < plan_.steps_size(); ++i) {
    for (const api::ReleasePlan::Need& need : plan_.steps(i).needs()) {
      Node& needed = nodes_.at(need.step());
      // A service that was already failing blocks only the dependants that the plan changes.
      const bool waits = need.waits() &&
                         !(needed.was_failing && plan_.steps(i).action() == api::ReleasePlan::NONE);
      const bool awaits_start =
          plan_.starts_as_compose() && plan_.steps(need.step()).action() != api::ReleasePlan::NONE;
      std::vector<Dependant>& others = awaits_start ? needed.starting : needed.following;
      (waits ? needed.waiting : others).push_back({i, need.required()});
    }
    nodes_[i].missing = plan_.steps(i).needs_size();
    if (nodes_[i].missing == 0) ready_.insert(i);
  }
  for (const Stored& job : plan_.migrations()) earlier_runs_[job.id()].name = job.name();
}

void Rollout::Advance() {
  // An atomic release is rolled back after a failure. So stop at the first failure, because any
  // further writes would only have to be undone.
  if (plan_.atomic() && !result_.ok()) Finish();
  if (done_ || !earlier_runs_.empty()) return;
  while (writes_.empty() && !ready_.empty()) Begin(ready_.extract(ready_.begin()).value());
  if (!writes_.empty()) return;
  if (decided_steps_ < plan_.steps_size()) {
    if (waits_.empty())
      Abort({Code::kInvalidArgument, "the services of the plan wait for each other"});
    return;
  }
  const bool waits = plan_.wait() && result_.ok() && !waits_.empty();
  // An atomic rollout prunes only after all waits, so that a failure does not interrupt the
  // services that it would remove.
  if (plan_.prune() && result_.ok() && !(plan_.atomic() && waits)) {
    for (const Stored& orphan : plan_.orphans()) QueueRemoval(orphan);
  }
  if (writes_.empty() && !waits) Finish();
}

void Rollout::Begin(int index) {
  const Step& step = plan_.steps(index);
  if (!nodes_[index].adopted_id.empty()) return OnStored(index, nodes_[index].adopted_id);
  for (const Stored& orphan : step.displaces()) QueueRemoval(orphan);
  for (const Stored& orphan : step.predecessors()) {
    // An atomic release stops the service instead of removing it, so that the service still has its
    // anonymous volumes if the release is rolled back.
    if (plan_.atomic() && !removed_.contains(orphan.id())) {
      writes_.push_back({.kind = Write::Kind::kStop, .stored = orphan, .must_read = true});
    } else {
      QueueRemoval(orphan);
    }
  }
  if (step.action() == api::ReleasePlan::NONE) return OnStored(index, step.stored().id());
  touched_.insert(NameOf(step));
  const bool replaces = step.action() == api::ReleasePlan::REPLACE;
  if (replaces) QueueRemoval(step.stored());
  writes_.push_back({Write::Kind::kStep, replaces ? Stored() : step.stored(), index, step.spec()});
}

void Rollout::QueueRemoval(const Stored& service) {
  if (removed_.insert(service.id()).second) writes_.push_back({Write::Kind::kRemove, service});
}

void Rollout::OnStored(int index, const std::string& id) {
  const Step& step = plan_.steps(index);
  const std::string subject = "service " + NameOf(step);
  Emit(api::RolloutEvent::CHANGE, subject + " " + PastTenseOf(step));
  Node& node = nodes_[index];
  node.written = true;
  ++decided_steps_;
  Unblock(&node.following);
  if (!IsJudged(step)) {
    Unblock(&node.starting);
    return Unblock(&node.waiting);
  }
  if (node.was_failing) {
    Emit(api::RolloutEvent::WARNING,
         absl::StrCat(subject, " was already failing before this release, which does not change ",
                      "it; see why with `swarmctl service ps ", NameOf(step), "`"));
  }
  if (MustConverge(index) || !node.waiting.empty() || !node.starting.empty()) Watch(index, id);
}

void Rollout::Unblock(std::vector<Dependant>* dependants) {
  for (const Dependant& dependant : std::exchange(*dependants, {})) {
    if (--nodes_[dependant.step].missing == 0) ready_.insert(dependant.step);
  }
}

// Skips all services that require the failed service, directly or indirectly.
void Rollout::Fail(int index, const std::string& id, const Status& failure) {
  std::vector<Dependant> affected = std::exchange(nodes_[index].waiting, {});
  affected.append_range(std::exchange(nodes_[index].starting, {}));
  if (MustConverge(index) || std::ranges::any_of(affected, &Dependant::required)) {
    result_ = failure;
    (*events_.Add() = FailureEvent(failure)).set_service_id(id);
  } else {
    Emit(api::RolloutEvent::WARNING, failure.message() + " (no service requires it)");
  }
  std::vector<Dependant> unaffected;
  while (!affected.empty()) {
    const Dependant dependant = affected.back();
    affected.pop_back();
    Node& node = nodes_[dependant.step];
    if (!dependant.required) {
      unaffected.push_back(dependant);
    } else if (!std::exchange(node.skipped, true)) {
      ++decided_steps_;
      affected.insert(affected.end(), node.following.begin(), node.following.end());
      affected.insert(affected.end(), node.starting.begin(), node.starting.end());
      affected.insert(affected.end(), node.waiting.begin(), node.waiting.end());
    }
  }
  Unblock(&unaffected);
}

void Rollout::Abort(const Status& why) {
  if (done_) return;
  result_ = why;
  *events_.Add() = FailureEvent(why);
  Finish();
}

void Rollout::Finish() {
  constexpr std::size_t kMostNames = 10;
  if (std::exchange(done_, true)) return;
  writes_.clear();
  waits_.clear();
  earlier_runs_.clear();
  std::vector<std::string> names;
  std::size_t count = 0;
  for (int i = 0; i < plan_.steps_size(); ++i) {
    if (nodes_[i].written || !nodes_[i].adopted_id.empty() ||
        plan_.steps(i).action() == api::ReleasePlan::NONE)
      continue;
    if (++count <= kMostNames) names.push_back(NameOf(plan_.steps(i)));
  }
  if (count == 0) return;
  Emit(api::RolloutEvent::WARNING,
       absl::StrCat("not deployed: ", absl::StrJoin(names, ", "),
                    count > kMostNames ? absl::StrCat(" and ", count - kMostNames, " more") : "",
                    plan_.atomic() ? "" : "; the same command continues from here"));
}

void Rollout::Emit(api::RolloutEvent::Kind kind, const std::string& text,
                   const std::string& service) {
  (*events_.Add() = EventOf(kind, text)).set_service(service);
}

api::RolloutProgress Rollout::TakeProgress() {
  api::RolloutProgress out;
  out.mutable_events()->Swap(&events_);
  *out.mutable_waiting() = Waiting();
  return out;
}

}  // namespace swarm::rollout
