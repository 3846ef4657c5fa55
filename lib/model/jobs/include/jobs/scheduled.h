// The state of a scheduled job. Threading: [any]; a pure function.
#pragma once

#include "model/service.h"

namespace swarm::jobs {

inline bool AwaitsFirstRun(const pb::Service& job) {
  return model::Of(job).RunsOnlyOnSchedule() && !job.job_status().has_last_execution();
}

}  // namespace swarm::jobs
