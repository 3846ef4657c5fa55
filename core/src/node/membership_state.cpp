#include "node/membership_state.h"

#include <utility>

namespace swarm::node {
namespace {

Status Refusal(std::string text) { return {Code::kFailedPrecondition, std::move(text)}; }

// Answers the request unless the pointer is null, and resets the pointer.
void Answer(MembershipStep& step, RequestPtr& open, const Status& status = {}) {
  if (open) step.actions.push_back({MembershipAction::kAnswer, status, std::move(open)});
  open = nullptr;
}

void ResubmitDeferred(MembershipStep& step) {
  for (RequestPtr& request : std::exchange(step.state.deferred, {}))
    step.actions.push_back({MembershipAction::kResubmit, {}, std::move(request)});
}

void ShutDown(MembershipStep& step, const Status& why) {
  step.state.stage = MembershipState::kStopping;
  ResubmitDeferred(step);
  Answer(step, step.state.stepping_down);
  Answer(step, step.state.redirecting, NodeStopping());
  Answer(step, step.state.entering, why.ok() ? NodeStopping() : why);
  step.actions.push_back({MembershipAction::kShutDown, why});
}

Status CheckAllowed(const MembershipState& state, const MembershipRequest& request) {
  const MembershipRequest::Kind kind = request.kind;
  const Standing standing = state.standing;
  if (state.stage == MembershipState::kStopping) return NodeStopping();
  if (kind == MembershipRequest::kLeave)
    return standing == Standing::kOutside ? Refusal("this node is in no cluster") : Status::Ok();
  if (state.stepping_down) return Refusal("this node is already leaving its cluster");
  if (kind == MembershipRequest::kStepDown) return {};
  if (state.entering)
    return Refusal(
        "this node is already creating or joining a cluster: wait until it has finished");
  if (kind == MembershipRequest::kUnlock) {
    if (standing == Standing::kOutside) return Refusal(NotInCluster().message());
    return standing == Standing::kLocked ? Status::Ok() : Refusal("this node is not locked");
  }
  if (standing == Standing::kLocked) return Refusal(ManagerLocked().message());
  if (kind == MembershipRequest::kForceNewCluster) {
    if (standing == Standing::kManager) return {};
    return Refusal(
        "this node is not a manager, so it has no data for a new cluster: run this command on a "
        "manager");
  }
  if (standing == Standing::kOutside) return {};
  if (kind == MembershipRequest::kJoin && standing == Standing::kWorker && request.may_redirect)
    return state.redirecting
               ? Refusal("this node is trying another address: wait until it has finished")
               : Status::Ok();
  std::string text =
      "this node is in a cluster already\nhint: run `swarmctl leave` to leave that cluster";
  if (!state.creates_cluster_by_default) return Refusal(text);
  return Refusal(text +
                 ". With `version: 3` in its configuration, a new node waits for `swarmctl init` "
                 "or `swarmctl join`");
}

void OnRequest(MembershipStep& step, RequestPtr request, const Status& bad_arguments) {
  MembershipState& state = step.state;
  // Defer the request instead of refusing it: a client that has just made the node leave is waiting
  // on a socket that opens during this stage.
  if (state.stage == MembershipState::kStarting) return state.deferred.push_back(request);
  const Status allowed = CheckAllowed(state, *request);
  if (!allowed.ok()) return Answer(step, request, allowed);
  if (!bad_arguments.ok()) return Answer(step, request, bad_arguments);
  if (request->kind == MembershipRequest::kLeave) {
    state.leaving = std::move(request);
    state.departs = true;
    return ShutDown(step, {});
  }
  if (request->kind == MembershipRequest::kStepDown) {
    if (state.standing != Standing::kManager) return Answer(step, request);
    state.stepping_down = std::move(request);
    return step.actions.push_back({MembershipAction::kDemote});
  }
  if (state.standing == Standing::kWorker) {
    state.redirecting = request;
    return step.actions.push_back({MembershipAction::kRedirect, {}, std::move(request)});
  }
  state.entering = request;
  state.restarting = state.standing == Standing::kManager;
  if (state.restarting) return step.actions.push_back({MembershipAction::kRestartManager});
  state.standing = Standing::kEntering;
  state.why.clear();
  step.actions.push_back({MembershipAction::kIdentify, {}, std::move(request)});
}

// Handles a failure to get a certificate. If a client asked for the attempt, the client gets the
// error and can try again. If the node made the attempt by itself, it shuts down, unless it only
// lacks the unlock key.
void OnNoCertificate(MembershipStep& step, const MembershipEvent& event) {
  MembershipState& state = step.state;
  if (!state.entering && event.kind != MembershipEvent::kLocked)
    return ShutDown(step, event.status);
  state.standing = state.enters_new_cluster() ? Standing::kOutside : Standing::kLocked;
  state.why = event.status.message();
  if (!state.entering) step.actions.push_back({MembershipAction::kWait, event.status});
  if (state.enters_new_cluster()) step.actions.push_back({MembershipAction::kDiscard});
  Answer(step, state.entering, event.status);
}

void OnManagerFailed(MembershipStep& step, const Status& why) {
  MembershipState& state = step.state;
  if (std::exchange(state.restarting, false)) return Answer(step, state.entering, why);
  if (!state.enters_new_cluster()) return ShutDown(step, why);
  state.departs = true;
  Answer(step, state.entering,
         {Code::kAborted, why.message() + "\nhint: this node is outside of any cluster again"});
  ShutDown(step, {});
}

}  // namespace

Status NotInCluster() {
  return {Code::kUnavailable,
          "this node is in no cluster\n"
          "hint: `swarmctl init` creates a cluster, and `swarmctl join ADDRESS TOKEN` joins an "
          "existing cluster"};
}

Status ManagerLocked() {
  return {Code::kUnavailable,
          "this manager is locked\nhint: run `swarmctl unlock` and enter the cluster's unlock key"};
}

Status NodeStopping() { return {Code::kUnavailable, "this node is stopping"}; }

MembershipStep NextMembership(const MembershipState& before, const MembershipEvent& event) {
  using enum MembershipEvent::Kind;
  MembershipStep step{before, {}};
  MembershipState& state = step.state;
  if (state.stage == MembershipState::kStopping && event.kind != kRequest &&
      event.kind != kDeparted)
    return step;
  switch (event.kind) {
    case kRequest:
      OnRequest(step, event.request, event.status);
      break;
    case kNoCluster:
      state.standing = Standing::kOutside;
      state.why = event.status.message();
      break;
    case kPluginsStarted:
      state.stage = MembershipState::kRunning;
      step.actions.push_back({state.standing == Standing::kOutside ? MembershipAction::kWait
                                                                   : MembershipAction::kIdentify});
      ResubmitDeferred(step);
      break;
    case kLocked:
    case kNoCertificate:
      OnNoCertificate(step, event);
      break;
    case kWorkerCertificate:
      state.standing = Standing::kWorker;
      if (std::exchange(state.restarting, false))
        Answer(step, state.entering, Refusal("this manager was demoted meanwhile"));
      break;
    case kManagerCertificate:
      state.standing = Standing::kManager;
      break;
    case kManagerStarted:
      if (std::exchange(state.restarting, false)) state.has_session = false;
      // Limit the wait: the first of several locked managers has no leader until others are
      // unlocked too.
      if (state.entering && !state.enters_new_cluster())
        step.actions.push_back({MembershipAction::kStartTimer});
      break;
    case kManagerFailed:
      OnManagerFailed(step, event.status);
      break;
    case kSession:
    case kRecorded:
      (event.kind == kSession ? state.has_session : state.recorded) = true;
      if (!state.entering || state.restarting || !state.has_session) break;
      // Answer only once the managers have written the node's object. Until then the node has no
      // name and gets no tasks, and an update of its object may conflict.
      if (state.recorded) Answer(step, state.entering);
      if (!state.recorded && !before.has_session)
        step.actions.push_back({MembershipAction::kStartTimer});
      break;
    case kTimeout:
      if (!state.restarting) Answer(step, state.entering);
      break;
    case kRefused:
      Answer(step, state.entering, event.status);
      break;
    case kDemoted:
      Answer(step, state.stepping_down);
      break;
    case kRedirected:
      Answer(step, state.redirecting, event.status);
      break;
    case kStop:
      ShutDown(step, event.status);
      break;
    case kDeparted:
      if (event.status.ok()) state.standing = Standing::kOutside;
      Answer(step, state.leaving, event.status);
      break;
  }
  return step;
}

}  // namespace swarm::node
