// The supervision of one engine as a pure step function: when the engine is probed, and when its
// worker (the node that swarmd runs for the engine) starts and ends. EngineSupervisor carries the
// actions out.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine_registry.h"
#include "preflight.h"
#include "swarm/runtime.h"

namespace swarm::engine_pool {

enum class StopReason : unsigned char {
  kPause,     // this node stops, and resumes the engine later
  kHandOver,  // another node runs the engine's worker from now on
  kRemoval,   // the engine leaves the cluster, with its tasks and its node
};

enum class WorkerPhase : unsigned char {
  kNone,
  kStarting,  // the worker is being admitted and started
  kJoining,   // the worker runs, but has had no session with a manager yet
  kReady,
  kEnding,
};

struct SupervisionState {
  std::string node_id;    // the engine's present or former node ID
  std::string engine_id;  // the ID of the engine that `node_id` belongs to
  bool was_node = false;  // whether the node has ever had a session
  WorkerPhase worker = WorkerPhase::kNone;
  std::optional<EngineInfo> info;  // from the engine's last successful inspection
  bool probe_open = false;
  int pings = 0;     // the number of pings since the last inspection
  int failures = 0;  // the number of consecutive failures
  std::optional<SteadyTime> failing_since;
  std::optional<std::string> reason;  // why the engine is not ready; unset until the first result
  std::optional<StopReason> stop;
};

struct SupervisionEvent {
  enum Kind : unsigned char {
    kProbeDue,
    kProbeOpened,
    kProbed,    // `info` is set if the probe was an inspection
    kAdmitted,  // `node_id` is set if the cluster has chosen an ID
    kWorkerStarted,
    kWorkerReady,   // `node_id` is set
    kWorkerFailed,  // the worker has exited by itself; NotFound means that its node was removed
    kWorkerGone,
    kStop,  // `stop` is set
  };
  Kind kind;
  Status status = {};
  std::optional<EngineInfo> info = {};
  std::string node_id = {};
  StopReason stop = StopReason::kPause;
};

enum class SupervisionAction : unsigned char {
  kWait,         // waits for SupervisionStep::delay; ends with kProbeDue
  kOpenProbe,    // ends with kProbeOpened
  kPing,         // ends with kProbed
  kInspect,      // ends with kProbed
  kCloseProbe,   // cancels the four actions above; their events never arrive
  kAdmit,        // ends with kAdmitted
  kStartWorker,  // ends with kWorkerStarted
  kEndWorker,    // ends with kWorkerGone
  kReport,       // LabelsOf may have changed
  kLogReason,    // there is a new `reason`
  kLogReplaced,  // another engine answers at the address
  kLogReady,
  kFinish,  // the last action after kStop
};

struct SupervisionStep {
  SupervisionState state;
  std::vector<SupervisionAction> actions = {};  // in this order
  Duration delay = {};
};

// Returns the initial state for a new host of this record's engine.
SupervisionState BeginSupervision(const pb::Resource& record);
SupervisionStep NextSupervision(SupervisionState before, const SupervisionEvent& event,
                                SteadyTime now);
// Returns the labels that the engine's record should have. They are empty while nothing is known.
EngineRegistry::Labels LabelsOf(const SupervisionState& state);

}  // namespace swarm::engine_pool
