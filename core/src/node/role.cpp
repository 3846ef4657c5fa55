#include "node/role.h"

#include "swarm/backoff.h"

namespace swarm::node {
namespace {

using std::chrono_literals::operator""s;
using enum RolePhase;

// How long a manager that the group has removed waits for a worker's certificate. SwarmKit waits
// equally long.
constexpr Duration kWorkerCertificateTimeout = 16s;
constexpr Duration kRetryPause = 5s;
constexpr Duration kLongestRetryPause = 60s;

bool AwaitsCertificate(const RoleState& state) {
  return state.phase == kAwaiting || state.phase == kAsking;
}

// Returns whether the node was demoted and then promoted again. A desired role of MANAGER does not
// prove that, because the first node object after a removal from the group may be older than the
// demotion. So `demoted` must be set too. The observed role must also be MANAGER, because until
// then a certificate request may still yield a worker's certificate.
bool PromotedAgain(const RoleState& state) {
  return state.demoted && state.desired == pb::MANAGER && state.observed == pb::MANAGER;
}

// Brings the phase in line with the certificate.
void MatchPhaseToCertificate(RoleStep& step) {
  RoleState& state = step.state;
  if (state.certificate == pb::MANAGER && !state.expelled) {
    if (state.phase != kWorker) return;
    state.phase = kStarting;
    state.demoted = false;
    return step.actions.push_back(RoleAction::kStart);
  }
  state.failed_starts = 0;
  if (state.phase == kManaging) step.actions.push_back(RoleAction::kStop);
  if (state.phase == kManaging || state.phase == kLeaving || state.phase == kRestarting)
    state.phase = kStopping;
  if (state.phase == kRetrying || AwaitsCertificate(state)) state.phase = kWorker;
}

}  // namespace

RoleStep NextRole(const RoleState& before, const RoleEvent& event) {
  RoleStep step{before, {}};
  RoleState& state = step.state;
  const auto move = [&step](RolePhase from, RolePhase to, std::vector<RoleAction> actions = {}) {
    if (step.state.phase != from) return false;
    step.state.phase = to;
    step.actions = std::move(actions);
    return true;
  };
  switch (event.kind) {
    case RoleEvent::kCertificate:
      state.certificate = event.role;
      // Stop waiting, because no worker's certificate will come.
      if (AwaitsCertificate(state) && PromotedAgain(state)) state.phase = kWorker;
      break;
    case RoleEvent::kNode: {
      state.desired = event.role;
      state.observed = event.observed;
      state.demoted = state.demoted || event.role == pb::WORKER;
      // Request a certificate only if the node object has changed. Do not compare that object with
      // the certificate, because the certificate may be the newer of the two.
      const bool again = AwaitsCertificate(state) && PromotedAgain(state) && !PromotedAgain(before);
      if (state.desired != before.desired || again) step.actions = {RoleAction::kRequestDesired};
      break;
    }
    case RoleEvent::kStarted:
      if (move(kStarting, kManaging)) state.failed_starts = 0;
      break;
    case RoleEvent::kNotStarted:
      if (move(kStarting, kRetrying, {RoleAction::kStandBy})) ++state.failed_starts;
      break;
    case RoleEvent::kRemoved:
      move(kManaging, kLeaving, {RoleAction::kStop});
      break;
    case RoleEvent::kRestart:
      move(kManaging, kRestarting, {RoleAction::kStop});
      break;
    case RoleEvent::kStopped:
      move(kRestarting, kWorker);
      move(kStopping, kWorker, {RoleAction::kStandBy});
      // Request again: the earlier request may have been answered while the manager was stopping.
      if (move(kLeaving, kAwaiting, {RoleAction::kStandBy}) && PromotedAgain(state))
        step.actions.push_back(RoleAction::kRequestDesired);
      break;
    case RoleEvent::kTimeout:
      if (move(kRetrying, kWorker)) break;
      if (move(kAwaiting, kAsking, {RoleAction::kRequestAny})) break;
      // A demoted node must not return to the group. It keeps waiting for its worker's certificate.
      if (state.desired == pb::MANAGER) move(kAsking, kWorker);
      break;
    case RoleEvent::kExpelled:
    case RoleEvent::kReadmitted:
      state.expelled = event.kind == RoleEvent::kExpelled;
      break;
  }
  MatchPhaseToCertificate(step);
  return step;
}

Duration PhaseLimit(const RoleState& state) {
  if (AwaitsCertificate(state)) return kWorkerCertificateTimeout;
  if (state.phase != kRetrying) return Duration::zero();
  return Backoff(kRetryPause, kLongestRetryPause).At(state.failed_starts - 1);
}

}  // namespace swarm::node
