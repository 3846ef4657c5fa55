// The supervision of one engine as a pure step function: when the engine is probed, and when its
// worker starts and ends. EngineSupervisor carries the actions out.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine_registry.h"
#include "preflight.h"
#include "swarm/runtime.h"

namespace swarm::engine_pool {

enum class StopReason : unsigned char {
  kPause,     // this node stops, and goes on with the engine later
  kHandOver,  // another node runs the engine's worker from now on
  kRemoval,   // the engine leaves the cluster, with its tasks and its node
};

enum class WorkerPhase : unsigned char {
  kNone,
  kStarting,  // it is being admitted and started
  kJoining,   // it runs, but has had no session with a manager yet
  kReady,
  kEnding,
};

struct SupervisionState {
  std::string node_id;    // that the engine has or had in the cluster
  std::string engine_id;  // of the engine that `node_id` belongs to
  bool was_node = false;  // its node has had a session
  WorkerPhase worker = WorkerPhase::kNone;
  std::optional<EngineInfo> info;  // from the last inspection that it passed
  bool probe_open = false;
  int pings = 0;     // since the last inspection
  int failures = 0;  // in a row
  std::optional<SteadyTime> failing_since;
  std::optional<std::string> reason;  // why it is not ready; absent until there is a first result
  std::optional<StopReason> stop;
};

struct SupervisionEvent {
  enum Kind : unsigned char {
    kProbeDue,
    kProbeOpened,
    kProbed,    // has `info` after an inspection
    kAdmitted,  // has `node_id` if the cluster has chosen one
    kWorkerStarted,
    kWorkerReady,   // has `node_id`
    kWorkerFailed,  // the worker has ended by itself; NotFound means that its node was removed
    kWorkerGone,
    kStop,  // has `stop`
  };
  Kind kind;
  Status status = {};
  std::optional<EngineInfo> info = {};
  std::string node_id = {};
  StopReason stop = StopReason::kPause;
};

enum class SupervisionAction : unsigned char {
  kWait,         // for `delay`; ends with kProbeDue
  kOpenProbe,    // ends with kProbeOpened
  kPing,         // ends with kProbed
  kInspect,      // ends with kProbed
  kCloseProbe,   // the four actions above no longer end with their events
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

// Returns the state in which a new host begins with this record.
SupervisionState BeginSupervision(const pb::Resource& record);
SupervisionStep NextSupervision(SupervisionState before, const SupervisionEvent& event,
                                SteadyTime now);
// Returns the labels that the engine's record should have; none while nothing is known.
EngineRegistry::Labels LabelsOf(const SupervisionState& state);

}  // namespace swarm::engine_pool
