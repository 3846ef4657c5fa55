#include "executor_health.h"

#include <algorithm>
#include <cstddef>

#include "base/status_text.h"
#include "conditions/faults.h"
#include "conditions/node_report.h"

namespace swarm::agent {

bool ExecutorHealth::BeginAsking(const std::string& executor) {
  return !std::exchange(states_[executor].asking, true);
}

void ExecutorHealth::OnAnswer(const std::string& executor,
                              const Result<pb::NodeDescription>& answer, SteadyTime now) {
  constexpr std::size_t kLongestReason = 300;
  State& state = states_[executor];
  state.asking = false;
  if (!answer.ok() && !state.failing_since) {
    log_.Warn("The executor cannot describe this node",
              {{"executor", executor}, {"error", answer.status().ToString()}});
  }
  std::string reason;
  // Only these errors make an executor unavailable. Other errors do not mean that tasks cannot run,
  // and a timeout of an executor that has answered before may mean that it is busy.
  const Code code = answer.status().code();
  if (code == Code::kUnavailable || (code == Code::kDeadlineExceeded && !state.answered)) {
    if (!state.failing_since) state.failing_since = now;
    if (state.answered && now - *state.failing_since < patience_) return;
    reason = answer.status().message().empty() ? "no answer" : answer.status().message();
  } else if (!answer.ok() && !state.answered && state.failing_since) {
    // The executor has never described itself, so this error does not end its outage.
    return;
  } else {
    state.answered = true;
    state.failing_since.reset();
  }
  if (answer.ok()) {
    reason = conditions::ValueOf(*answer, conditions::NodeFact::kOwnOutage);
    state.allowed = conditions::ValueOf(*answer, conditions::NodeFact::kOwnAllowance);
    state.offers = conditions::ValueOf(*answer, conditions::NodeFact::kOwnOffers);
  }
  // Keep the first reason, because each change of the node's description makes the agent open a new
  // session with its manager.
  if (reason.empty() == state.reason.empty()) return;
  state.reason = base::StatusText(reason, kLongestReason);
  if (reason.empty()) return log_.Info("The executor is available again", {{"executor", executor}});
  log_.Warn("The executor is unavailable and gets no new tasks",
            {{"executor", executor}, {"reason", state.reason}});
}

bool ExecutorHealth::AnyFailing() const {
  return std::ranges::any_of(states_,
                             [](const auto& one) { return one.second.failing_since.has_value(); });
}

bool ExecutorHealth::IsUnavailable(const std::string& executor) const {
  const auto found = states_.find(executor);
  return found != states_.end() && !found->second.reason.empty();
}

void ExecutorHealth::Describe(pb::NodeDescription* description) const {
  if (!description->has_engine()) return;
  conditions::Clear(conditions::FaultKind::kOutage, description);
  conditions::Clear(conditions::NodeFact::kOwnOutage, description);
  conditions::Clear(conditions::NodeFact::kOwnAllowance, description);
  conditions::Clear(conditions::NodeFact::kOwnOffers, description);
  for (const auto& [executor, state] : states_) {
    conditions::SetOffers(executor, state.offers, description);
    conditions::SetAllowance(executor, state.allowed, description);
    conditions::Set({conditions::FaultKind::kOutage, executor}, state.reason, description);
  }
}

}  // namespace swarm::agent
