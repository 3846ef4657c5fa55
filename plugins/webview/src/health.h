// Whether a service is well, and if not, why. Threading: a pure function.
#pragma once

#include <cstdint>
#include <string>

#include "swarm/runtime.h"
#include "swarm/store.h"
#include "tally.h"

namespace swarm::webview {

// The worst comes first.
enum class Health : unsigned char {
  kFailing,   // tasks find no node, have failed without a successor that runs, or fail in a loop
  kPaused,    // an update or a rollback has stopped halfway
  kDegraded,  // a task runs without the data that it had on another node
  kUpdating,
  kStarting,
  kRunning,
  kComplete,
  kStopped,  // no task is wanted
};
const char* HealthName(Health health);

struct Diagnosis {
  Health health = Health::kRunning;
  std::string reason = {};      // for kFailing, kPaused and kDegraded
  std::uint64_t wanted = 0;     // tasks that are to run, or for a job to complete
  std::uint64_t completed = 0;  // of a job, in its current iteration
  const Task* task = nullptr;   // whose error `reason` quotes; valid until the tally changes
};

bool IsJob(const pb::ServiceSpec& spec);

// It looks at a few of the newest failures only, however many tasks the service has.
Diagnosis Diagnose(const pb::Service& service, const ServiceTasks& tasks, const View& view,
                   WallTime now);

}  // namespace swarm::webview
