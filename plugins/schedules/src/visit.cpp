#include "visit.h"

#include <chrono>
#include <memory>
#include <utility>

#include "kit/standby.h"
#include "model/service.h"
#include "record.h"
#include "run.h"
#include "schedule.h"
#include "service/image_pins.h"

namespace swarm::schedules {
namespace {

// If a service's record of runs is dated this far in the future, it was written while a clock was
// wrong.
constexpr auto kMaxClockSkew = std::chrono::hours(24);

bool WasMissed(const Schedule& schedule, cron::Time now, const Options& options) {
  const auto recent = schedule.times.Next(
      now - std::chrono::ceil<std::chrono::seconds>(options.on_time), schedule.zone);
  return !recent || *recent > now;
}

// Decides the action for a run that is due or queued.
Action Decide(const Schedule& schedule, Activity activity, bool waited) {
  if (activity == Activity::kBlocked) return Action::kSkippedBlocked;
  if (activity == Activity::kIdle || schedule.overlap == option::Overlap::kReplace)
    return Action::kRan;
  return schedule.overlap == option::Overlap::kQueue || waited ? Action::kQueued
                                                               : Action::kSkippedBusy;
}

Record RecordOf(const Reader& reader, const std::string& service_id, const Schedule& schedule,
                cron::Time now) {
  Record fresh{schedule.text, now, std::nullopt, false};
  const auto stored = ReadRecord(reader, service_id);
  if (!stored) return fresh;
  fresh.last_run = stored->last_run;
  const bool valid = stored->schedule == schedule.text && stored->settled < now + kMaxClockSkew;
  return valid ? *stored : fresh;
}

}  // namespace

Result<Outcome> VisitService(Transaction& tx, const std::string& service_id, WallTime now,
                             const Options& options, Action run) {
  Outcome out;
  const auto service = tx.Get<pb::Service>(service_id);
  auto schedule = service ? ReadSchedule(service->spec(), options.zone)
                          : Result<std::optional<Schedule>>(std::nullopt);
  if (!schedule.ok()) out.label_error = schedule.status();
  // A stopped service loses its record, so it makes up for no run when it starts again.
  if (!schedule.ok() || !schedule->has_value() || model::Of(*service).IsStopped()) {
    SWARM_RETURN_IF_ERROR(RemoveRecord(tx, service_id));
    return out;
  }
  const Schedule& wanted = **schedule;
  const auto now_seconds = std::chrono::floor<std::chrono::seconds>(now);
  Record record = RecordOf(tx, service_id, wanted, now_seconds);

  const auto first = wanted.times.Next(record.settled, wanted.zone);
  const bool due = first && *first <= now_seconds;
  if (due) record.settled = now_seconds;
  if ((due || record.queued) && kit::IsOnStandby(tx)) {
    out.action = Action::kSkippedStandby;
  } else if (due && wanted.missed == option::Missed::kSkip &&
             WasMissed(wanted, now_seconds, options)) {
    out.action = Action::kSkippedMissed;
  } else if (due || record.queued) {
    out.action = Decide(wanted, ActivityOf(tx, *service, now), record.queued);
  }
  if (out.action == Action::kRan) out.action = run;
  // A run that is already queued is not reported again.
  const bool waits = out.action == Action::kQueued;
  if (waits && record.queued) out.action = Action::kNone;
  if (out.action != Action::kNone && out.action != Action::kSkippedMissed) record.queued = waits;
  if (out.action == Action::kRan) {
    record.last_run = now_seconds;
    auto changed = std::make_shared<pb::Service>(*service);
    Run(changed.get(), now);
    // Keep the image that the service runs. Nobody watches a scheduled restart, so it must not
    // upgrade the service.
    if (!model::Of(*service).IsJob())
      SWARM_RETURN_IF_ERROR(services::KeepPinnedImage(tx, *service, *changed));
    SWARM_RETURN_IF_ERROR(tx.Update(std::move(changed)));
  }
  SWARM_RETURN_IF_ERROR(WriteRecord(tx, service_id, record));
  out.next = wanted.times.Next(record.settled, wanted.zone);
  out.queued = record.queued;
  return out;
}

}  // namespace swarm::schedules
