// A visit handles one service's schedule in one transaction: it does what is due now, and says when
// to visit again. It depends only on the store, so every leader reaches the same result, and no run
// starts twice.
#pragma once

#include <optional>
#include <string>

#include "cron/zone.h"
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarm/store.h"

namespace swarm::schedules {

struct Options {
  std::string zone;
  // A run that begins later than this after its scheduled time counts as missed.
  Duration on_time{};
};

enum class Action : unsigned char {
  kNone,
  kRan,
  kQueued,           // the run waits for the previous run
  kSkippedBusy,      // the previous run has not finished
  kSkippedMissed,    // there was no leader when the run was due
  kSkippedBlocked,   // the service's update is paused
  kSkippedTooLarge,  // the changed service exceeds the store's size limit
  kSkippedStandby,   // this cluster is a recovered copy, and the original may run the job
  kSkippedRefused,   // admission does not allow the run
};

struct Outcome {
  Action action = Action::kNone;
  // When the next run is due. Absent if the service has no schedule, or if no run is left.
  std::optional<cron::Time> next;
  // If true, a run is waiting, so the caller should visit again soon.
  bool queued = false;
  // The error in the service's labels, if any.
  Status label_error;
};

// Visits a service, or removes its record if the service is gone. `run` is the action to take if a
// run is due: normally kRan, but the matching kSkipped value if storing the run has just failed.
Result<Outcome> VisitService(Transaction& tx, const std::string& service_id, WallTime now,
                             const Options& options, Action run);

}  // namespace swarm::schedules
