#include "standby_rules.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "conditions/task_notes.h"
#include "constraint/eligibility.h"
#include "job_rules.h"
#include "model/lifecycle.h"
#include "slots/standbys.h"
#include "succession.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

// A node that has returned has yet to report whether its task has survived, and the other nodes
// have yet to find that task. So a standby that has started keeps running for this long.
constexpr Duration kGraceAfterReturn = std::chrono::seconds(5);

bool AnyReadyNode(const View& view, const std::function<bool(const pb::Node&)>& fits) {
  bool found = false;
  (void)view.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    found = node.status().state() == pb::NodeStatus::READY && fits(node);
    return !found;
  });
  return found;
}

bool AnyWantedInSlot(const View& view, const Task& task,
                     const std::function<bool(const Task&)>& fits) {
  bool found = false;
  FindInSlot(view, task.service_id, {task.slot, ""}, [&](const TaskPtr& other) {
    found = IsWanted(*other) && fits(*other);
    return !found;
  });
  return found;
}

}  // namespace

Status StandbyStep::Apply(Transaction& tx, const SharedParts& parts, TaskTime now) const {
  if (kind == Kind::kRemove) return RaiseDesired(tx, standby_id, pb::REMOVE);
  if (kind == Kind::kRetire) return RaiseDesired(tx, standby_id, pb::SHUTDOWN);
  // Do nothing if the kept task has changed since the review. The change's event triggers another
  // review.
  const TaskPtr old = kept ? tx.GetTask(kept->id) : nullptr;
  if (old && old->version != kept->version) return Status::Ok();
  if (kind == Kind::kPromote) return PromoteStandby(tx, standby_id);
  if (!old || !IsKept(*old, tx) || !tx.Get<pb::Service>(old->service_id)) return Status::Ok();
  if (kind == Kind::kEndKept) return RaiseDesired(tx, old->id, pb::SHUTDOWN);
  if (kind == Kind::kStart) return RaiseDesired(tx, standby_id, pb::RUNNING);
  auto task = RestartOf(*old, parts, standby_id, {old->slot, ""}, true, now, tx);
  conditions::Set(conditions::SlotNote::kStandbyFor, old->id, task.get());
  return tx.CreateTask(std::move(task));
}

StandbyRules::StandbyRules(Tools& tools, const pb::Service& service, const View& view)
    : tools_(tools), service_(service), view_(view) {}

StandbyStep::Kind StandbyRules::Next(const TaskPtr& kept, const TaskPtr& standby, KeptSlot* slot) {
  using enum StandbyStep::Kind;
  const bool silent = kept && IsKept(*kept, view_);
  if (silent) slot->returned_at.reset();
  if (!standby) return silent ? WithoutStandby(*kept, *slot) : kNone;
  const bool started = standby->desired_state == pb::RUNNING;
  if (!kept || !IsWanted(*kept)) {
    const bool is_vacant = (!kept || kept->desired_state < pb::REMOVE) &&
                           !AnyWantedInSlot(view_, *standby, [](const Task&) { return true; });
    return started && is_vacant ? kPromote : kRemove;
  }
  if (IsLost(*standby, view_) || standby->node_id == kept->node_id) return kRemove;
  if (!silent) {
    if (!slot->returned_at) slot->returned_at = tools_.context.Now();
    return !started || HasPassed(*slot->returned_at, kGraceAfterReturn) ? kRemove : kNone;
  }
  // A standby that already serves is promoted, and the update then replaces it like any other task.
  if (!IsReplaceable(*kept) || !HasRightVersion(*standby, *kept))
    return standby->status.state == pb::RUNNING ? kPromote : kRemove;
  if (!IsTerminal(standby->status.state) || HasDoneItsWork(service_, *standby))
    return WhileUnreachable(*kept, *standby, *slot);
  if (slot->failed && slot->failed->spec_version != standby->spec_version) slot->failures = 0;
  slot->failed = standby;
  if (RestartSupervisor::UsesAttempt(*standby)) ++slot->failures;
  return kRetire;
}

StandbyStep::Kind StandbyRules::WithoutStandby(const Task& kept, const KeptSlot& slot) {
  using enum StandbyStep::Kind;
  const auto serves = [this](const Task& other) {
    return other.status.state == pb::RUNNING && !IsLost(other, view_) &&
           IsUpToDate(service_, other, view_);
  };
  if (!IsOfJob(kept) && AnyWantedInSlot(view_, kept, serves)) return kEndKept;
  if (!IsReplaceable(kept)) return kNone;
  if (!slot.failed || !HasRightVersion(*slot.failed, kept)) return kCreate;
  // Standbys may fail because of the outage itself, so their failures are counted separately from
  // the slot's restarts.
  const bool again =
      slot.failures == 0 || model::RestartOf(*slot.failed->spec).AllowsAnother(slot.failures - 1);
  const Duration delay = RestartSupervisor::DelayAfter(*slot.failed);
  return again && HasPassed(ToWallTime(slot.failed->updated_at), delay) ? kCreate : kNone;
}

StandbyStep::Kind StandbyRules::WhileUnreachable(const Task& kept, const Task& standby,
                                                 const KeptSlot& slot) {
  using enum StandbyStep::Kind;
  const pb::TaskState state = standby.status.state;
  // If a network has no free address, the standby can only proceed by taking the kept task's
  // address.
  if (state == pb::NEW && !standby.status.err.empty())
    return HasEligibleNode() && MayGiveUp(kept) ? kPromote : kNone;
  // A job must not run twice, so its standby starts only once it has taken over the slot.
  if (state >= (IsOfJob(kept) ? pb::READY : pb::RUNNING)) return MayGiveUp(kept) ? kPromote : kNone;
  if (IsOfJob(kept) || state < pb::ASSIGNED || standby.desired_state == pb::RUNNING) return kNone;
  const Duration delay =
      slot.failed ? Duration::zero() : RestartSupervisor::DelayAfterSilence(kept);
  return HasPassed(ToWallTime(standby.created_at), delay) ? kStart : kNone;
}

bool StandbyRules::HasRightVersion(const Task& standby, const Task& kept) const {
  return IsUpToDate(service_, standby, view_) ||
         (standby.spec_version == kept.spec_version && KeepsItsVersion(service_, kept, view_));
}

bool StandbyRules::IsReplaceable(const Task& kept) {
  if (IsTerminal(kept.status.state)) return false;
  if (IsOfJob(kept)) return IsOfThisRun(service_, kept) && !model::RestartOf(*kept.spec).never();
  return tools_.restarts.ShouldRestart(kept) && !HasSuccessor(view_, service_, kept);
}

// Returns whether the kept task may be stopped in favour of its standby. If most nodes became
// unreachable at once (a mass loss), that requires the leader to reach some other node. Otherwise
// the leader itself may be cut off, and a standby on its machine would serve no clients.
bool StandbyRules::MayGiveUp(const Task& kept) {
  if (!slots::IsInMassLoss(*view_.Get<pb::Node>(kept.node_id))) return true;
  if (!reaches_other_nodes_.has_value()) {
    int managers = 0;
    reaches_other_nodes_ = AnyReadyNode(view_, [&managers](const pb::Node& node) {
      return node.role() != pb::MANAGER || ++managers > 1;
    });
  }
  return *reaches_other_nodes_;
}

bool StandbyRules::HasEligibleNode() {
  if (!has_eligible_node_.has_value()) {
    const constraint::Eligibility eligibility(service_, view_);
    // A service with stored data counts as having no eligible node, because only the scheduler
    // could tell whether another node has that data.
    const bool is_tied = tools_.data.HasData(service_.spec(), view_);
    has_eligible_node_ = !is_tied && AnyReadyNode(view_, [&eligibility](const pb::Node& node) {
      return node.spec().availability() == pb::NodeSpec::ACTIVE && eligibility.Allows(node) &&
             eligibility.CanRun(node);
    });
  }
  return *has_eligible_node_;
}

// Returns whether `time` has passed since `since`. If not, sets `deadline_` so that Next is called
// again.
bool StandbyRules::HasPassed(WallTime since, Duration time) {
  // A `since` in the future counts as passed: the clock may have been set back, or `since` may come
  // from another leader's clock.
  const WallTime now = tools_.context.Now();
  if (since > now || now - since >= time) return true;
  const WallTime due = now + std::min<Duration>(time - (now - since), std::chrono::hours(1));
  deadline_ = std::min(deadline_.value_or(due), due);
  return false;
}

}  // namespace swarm::orchestrator
