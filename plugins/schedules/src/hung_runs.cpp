#include "hung_runs.h"

#include <chrono>
#include <utility>

#include "model/stack.h"
#include "record.h"
#include "run.h"
#include "schedule.h"
#include "swarm/times.h"

namespace swarm::schedules {
namespace {

// Returns whether the run that began at `begun` has made the job miss a scheduled time. A frequent
// job may overrun now and then, so a run younger than 10 minutes counts only after three missed
// times.
bool HoldsUpLaterRuns(const Schedule& schedule, WallTime begun, WallTime now) {
  const int limit = now - begun >= std::chrono::minutes(10) ? 1 : 3;
  std::optional<cron::Time> time = std::chrono::floor<std::chrono::seconds>(begun);
  for (int i = 0; time && i < limit; ++i) time = schedule.times.Next(*time, schedule.zone);
  return schedule.overlap != option::Overlap::kReplace && time && *time <= now;
}

Problem ProblemOf(const pb::Service& job, WallTime begun) {
  const pb::Annotations& annotations = job.spec().annotations();
  return {.key = ProblemKey("job", job.id(), "hung"),
          .subject = "Job",
          .name = annotations.name(),
          .summary = "misses its scheduled runs",
          .detail = "the run of " + cron::Format(std::chrono::floor<std::chrono::seconds>(begun)) +
                    " has not finished; `swarmctl service restart " + annotations.name() +
                    "` replaces it",
          .recovery = "follows its schedule again",
          .stack = model::StackOf(job),
          .severity = Severity::kDegraded,
          .since = begun,
          .command = "swarmctl service logs " + annotations.name() + " --tail 20"};
}

}  // namespace

CheckFn HungRuns(std::string default_zone) {
  return
      [zone = std::move(default_zone)](const View& view, WallTime now, std::vector<Problem>* out) {
        for (const std::string& id : RecordedServices(view)) {
          const auto job = view.Get<pb::Service>(id);
          if (!job || !job->job_status().has_last_execution()) continue;
          const WallTime begun = ToWallTime(job->job_status().last_execution());
          const auto schedule = ReadSchedule(job->spec(), zone);
          if (schedule.ok() && *schedule && HoldsUpLaterRuns(**schedule, begun, now) &&
              ActivityOf(view, *job, now) == Activity::kBusy)
            out->push_back(ProblemOf(*job, begun));
        }
      };
}

}  // namespace swarm::schedules
