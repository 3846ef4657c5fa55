// Jobs with a schedule, for the parts that start, judge or deploy them.
// Threading: [any]; pure functions.
#pragma once

#include "swarmkit/v1/objects.pb.h"

namespace swarm::constraint {

namespace pb = ::docker::swarmkit::v1;

inline constexpr const char* kOnDeployLabel = "swarm.schedule.on-deploy";

inline bool HasSchedule(const pb::ServiceSpec& spec) {
  return spec.annotations().labels().contains("swarm.schedule");
}
inline bool IsScheduledJob(const pb::ServiceSpec& spec) {
  return (spec.has_replicated_job() || spec.has_global_job()) && HasSchedule(spec);
}
// Like a migration: it runs once for each write.
inline bool RunsOnce(const pb::ServiceSpec& spec) {
  return (spec.has_replicated_job() || spec.has_global_job()) && !HasSchedule(spec);
}
// A write of such a job starts no run, unless it is a restart.
inline bool RunsOnlyOnSchedule(const pb::ServiceSpec& spec) {
  if (!IsScheduledJob(spec)) return false;
  const auto label = spec.annotations().labels().find(kOnDeployLabel);
  return label != spec.annotations().labels().end() && label->second == "false";
}
inline bool AwaitsFirstRun(const pb::Service& job) {
  return RunsOnlyOnSchedule(job.spec()) && !job.job_status().has_last_execution();
}

}  // namespace swarm::constraint
