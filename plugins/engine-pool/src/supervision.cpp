#include "supervision.h"

#include <chrono>
#include <utility>

#include "labels.h"
#include "swarm/backoff.h"

namespace swarm::engine_pool {
namespace {

constexpr Duration kProbeInterval = std::chrono::seconds(3);
// Most probes only ping the engine, because an inspection (GET /info) costs it much more.
constexpr int kProbesPerInspection = 20;
constexpr Backoff kProbeBackoff(std::chrono::seconds(1), std::chrono::seconds(15));
// A worker is kept for this long while probes fail. Its node counts as down after another fifteen
// seconds, so an engine that is merely restarted keeps its tasks.
constexpr Duration kFailureGrace = std::chrono::seconds(4);

class SupervisionStepper {
 public:
  SupervisionStepper(SupervisionState before, SteadyTime now)
      : step_{std::move(before)}, now_(now) {}

  SupervisionStep Take(const SupervisionEvent& event) && {
    // After kStop, only the events that are needed to shut the worker down matter.
    const bool about_worker = event.kind == Event::kAdmitted ||
                              event.kind == Event::kWorkerStarted ||
                              event.kind == Event::kWorkerGone;
    if (!state_.stop || about_worker) Handle(event);
    return std::move(step_);
  }

 private:
  using Event = SupervisionEvent;
  using enum SupervisionAction;

  void Handle(const Event& event) {
    switch (event.kind) {
      case Event::kProbeDue:
        // Reopen the probe of a lost engine, because the settings for reaching it may have changed.
        return state_.probe_open ? AskEngine() : Do(kOpenProbe);
      case Event::kProbeOpened:
        state_.probe_open = event.status.ok();
        return event.status.ok() ? AskEngine() : OnFailure(event.status);
      case Event::kProbed:
        return event.status.ok() ? OnAnswer(event.info) : OnFailure(event.status);
      case Event::kAdmitted:
        if (!event.status.ok() || state_.stop) return OnNotStarted(event.status);
        if (!event.node_id.empty()) SetNode(event.node_id);
        return Do(kStartWorker);
      case Event::kWorkerStarted:
        if (!event.status.ok()) return OnNotStarted(event.status);
        state_.worker = WorkerPhase::kJoining;
        return state_.stop ? EndWorker() : Wait(kProbeInterval);
      case Event::kWorkerReady:
        return OnReady(event.node_id);
      case Event::kWorkerFailed:
        return OnWorkerFailed(event.status);
      case Event::kWorkerGone:
        state_.worker = WorkerPhase::kNone;
        if (state_.stop) Do(kFinish);
        return;
      case Event::kStop:
        state_.stop = event.stop;
        CloseProbe();
        return state_.worker == WorkerPhase::kNone ? Do(kFinish) : EndWorker();
    }
  }

  void AskEngine() {
    const bool inspect = state_.worker == WorkerPhase::kNone || state_.failures > 0 ||
                         ++state_.pings >= kProbesPerInspection;
    if (inspect) state_.pings = 0;
    Do(inspect ? kInspect : kPing);
  }

  void OnAnswer(const std::optional<EngineInfo>& info) {
    if (info && state_.info && info->id != state_.info->id && state_.worker != WorkerPhase::kNone) {
      Do(kLogReplaced);
      EndWorker();
    }
    if (info) state_.info = info;
    state_.failures = 0;
    state_.failing_since.reset();
    if (state_.worker == WorkerPhase::kReady && state_.reason != "") SetReason("");
    if (state_.worker != WorkerPhase::kNone) return Wait(kProbeInterval);
    state_.worker = WorkerPhase::kStarting;
    Do(kAdmit);
  }

  void OnFailure(const Status& why) {
    ++state_.failures;
    if (!state_.failing_since) state_.failing_since = now_;
    if (!WorkerRuns() || now_ - *state_.failing_since >= kFailureGrace) return MarkEngineLost(why);
    SetReason(why.message());
    Wait(kProbeBackoff.At(0));
  }

  void MarkEngineLost(const Status& why) {
    if (state_.worker != WorkerPhase::kNone) state_.failures = 1;
    EndWorker();
    CloseProbe();
    SetReason(why.message());
    Wait(kProbeBackoff.At(state_.failures));
  }

  void OnNotStarted(const Status& why) {
    state_.worker = WorkerPhase::kNone;
    state_.stop ? Do(kFinish) : OnFailure(why);
  }

  void OnReady(const std::string& node_id) {
    if (state_.worker != WorkerPhase::kJoining) return;
    state_.worker = WorkerPhase::kReady;
    state_.was_node = true;
    SetNode(node_id);
    Do(kLogReady);
    SetReason("");
  }

  void OnWorkerFailed(const Status& why) {
    if (!WorkerRuns()) return;
    if (why.code() != Code::kNotFound) return MarkEngineLost(why);
    // The engine's node was removed on purpose, so the engine is not probed again.
    CloseProbe();
    EndWorker();
    SetReason(kNodeRemoved);
  }

  bool WorkerRuns() const {
    return state_.worker == WorkerPhase::kJoining || state_.worker == WorkerPhase::kReady;
  }
  void EndWorker() {
    if (!WorkerRuns()) return;
    state_.worker = WorkerPhase::kEnding;
    Do(kEndWorker);
  }
  void CloseProbe() {
    state_.probe_open = false;
    Do(kCloseProbe);
  }
  void SetNode(const std::string& node_id) {
    state_.engine_id = state_.info->id;
    state_.node_id = node_id;
  }
  void SetReason(const std::string& why) {
    if (std::exchange(state_.reason, why) != why && !why.empty()) Do(kLogReason);
    Do(kReport);
  }
  void Wait(Duration delay) {
    step_.delay = delay;
    Do(kWait);
  }
  void Do(SupervisionAction action) { step_.actions.push_back(action); }

  SupervisionStep step_;
  SupervisionState& state_ = step_.state;
  const SteadyTime now_;
};

}  // namespace

SupervisionState BeginSupervision(const pb::Resource& record) {
  SupervisionState state;
  state.node_id = LabelOf(record, kNode);
  state.engine_id = LabelOf(record, kEngine);
  state.was_node = !state.node_id.empty();
  return state;
}

SupervisionStep NextSupervision(SupervisionState before, const SupervisionEvent& event,
                                SteadyTime now) {
  return SupervisionStepper(std::move(before), now).Take(event);
}

EngineRegistry::Labels LabelsOf(const SupervisionState& state) {
  if (!state.reason) return {};
  const char* absent = state.was_node ? kLost : kPending;
  return {{kState, state.worker == WorkerPhase::kReady ? kReady : absent},
          {kReason, *state.reason},
          {kEngine, state.engine_id},
          {kNode, state.node_id}};
}

}  // namespace swarm::engine_pool
