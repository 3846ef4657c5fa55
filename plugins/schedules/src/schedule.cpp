#include "schedule.h"

#include <fmt/core.h>

#include <utility>

#include "model/option_check.h"

namespace swarm::schedules {

Result<std::optional<Schedule>> ReadSchedule(const pb::ServiceSpec& spec,
                                             const std::string& default_zone) {
  const model::Service service = model::Of(spec);
  const model::OptionCheck check(service, "schedules");
  if (!check.any()) return std::optional<Schedule>();
  SWARM_RETURN_IF_ERROR(check.Finish());
  const std::string subject = "service " + service.name();
  const auto times = service.Get(option::kSchedule);
  if (!times) {
    return Status(
        Code::kInvalidArgument,
        fmt::format("{} has labels of a schedule, but not label {}, which says when it runs",
                    subject, option::kSchedule.key));
  }
  if (service.Has(option::kScheduleOnDeploy) && !service.IsJob()) {
    return Status(Code::kInvalidArgument,
                  fmt::format("{} is not a job, so label {} has no effect; remove it", subject,
                              option::kScheduleOnDeploy.key));
  }

  auto expression = cron::Expression::Parse(*times);
  if (!expression.ok()) return expression.status().WithContext(subject);
  auto zone =
      cron::Zone::Find(std::string(service.Get(option::kScheduleZone).value_or(default_zone)));
  if (!zone.ok()) return zone.status().WithContext(subject);
  // By default a job makes up for a missed run, but a service does not: a restart meant for the
  // night would be disruptive by day.
  const option::Missed missed = service.IsJob() ? option::Missed::kOnce : option::Missed::kSkip;
  return std::optional(Schedule{fmt::format("{} {}", *times, zone->name()), *std::move(expression),
                                *std::move(zone), service.Value(option::kScheduleOverlap),
                                service.Get(option::kScheduleMissed).value_or(missed)});
}

}  // namespace swarm::schedules
