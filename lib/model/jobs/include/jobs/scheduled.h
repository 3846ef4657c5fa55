// Predicates on scheduled jobs, for the components that start, judge or deploy them.
// Threading: [any]; pure functions.
#pragma once

#include "swarmkit/v1/objects.pb.h"

namespace swarm::jobs {

namespace pb = ::docker::swarmkit::v1;

inline constexpr const char* kOnDeployLabel = "swarm.schedule.on-deploy";

inline bool HasSchedule(const pb::ServiceSpec& spec) {
  return spec.annotations().labels().contains("swarm.schedule");
}
inline bool IsScheduledJob(const pb::ServiceSpec& spec) {
  return (spec.has_replicated_job() || spec.has_global_job()) && HasSchedule(spec);
}
// Whether the service is a job that runs once each time it is created or updated, like a migration.
inline bool RunsOnce(const pb::ServiceSpec& spec) {
  return (spec.has_replicated_job() || spec.has_global_job()) && !HasSchedule(spec);
}
// Whether only the job's schedule or a restart starts a run, and creating or updating the job does
// not.
inline bool RunsOnlyOnSchedule(const pb::ServiceSpec& spec) {
  if (!IsScheduledJob(spec)) return false;
  const auto label = spec.annotations().labels().find(kOnDeployLabel);
  return label != spec.annotations().labels().end() && label->second == "false";
}
inline bool AwaitsFirstRun(const pb::Service& job) {
  return RunsOnlyOnSchedule(job.spec()) && !job.job_status().has_last_execution();
}

}  // namespace swarm::jobs
