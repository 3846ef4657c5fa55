// Looks after one service's schedule, in one transaction: what has to happen now, and when to look
// again. All that it goes by is in the store, so any leader comes to the same result, and none
// begins a run twice.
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
  // A run that begins at most this much after its time was not missed.
  Duration on_time{};
};

enum class Action : unsigned char {
  kNone,
  kRan,
  kQueued,           // waits for the end of the run before
  kSkippedBusy,      // the run before is not over
  kSkippedMissed,    // nobody led at its time
  kSkippedBlocked,   // the service's update is paused
  kSkippedTooLarge,  // the store does not take the changed service
  kSkippedStandby,   // the cluster was recovered, and the former one may run the job
  kSkippedRefused,   // admission does not allow the run
};

struct Outcome {
  Action action = Action::kNone;
  // When the next run is due. Nothing: the service has no schedule, or no run is left.
  std::optional<cron::Time> next;
  // A run waits, so look again soon.
  bool queued = false;
  // What is wrong with the service's labels.
  Status wrong;
};

// The visit of a service that is gone removes what was known of it. `run` is what becomes of a
// run that would begin: kRan, or the reason why the last visit could not store it.
Result<Outcome> VisitService(Transaction& tx, const std::string& service_id, WallTime now,
                             const Options& options, Action run);

}  // namespace swarm::schedules
