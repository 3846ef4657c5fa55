#include "schedules.h"

#include <algorithm>
#include <chrono>

#include "model/option_check.h"
#include "record.h"
#include "schedule.h"

namespace swarm::schedules {
namespace {

// A new leader waits this long, until the other components have begun and the nodes have reported
// their tasks.
constexpr Duration kStartupDelay = std::chrono::seconds(5);
constexpr Duration kQueuedPollInterval = std::chrono::seconds(5);
// Sleeps are limited, because timers follow the steady clock and the wall clock may jump meanwhile.
constexpr Duration kLongestSleep = std::chrono::minutes(1);

bool HasLabel(const pb::Service& service) {
  return model::OptionCheck(model::Of(service), "schedules").any();
}

std::string_view TextOf(Action action) {
  switch (action) {
    case Action::kRan:
      return "scheduled run begins";
    case Action::kQueued:
      return "scheduled run waits for the previous run to finish";
    case Action::kSkippedBusy:
      return "scheduled run skipped because the previous run has not finished";
    case Action::kSkippedMissed:
      return "scheduled run skipped because the cluster had no leader at that time";
    case Action::kSkippedBlocked:
      return "scheduled restart skipped because the service's update is paused";
    case Action::kSkippedTooLarge:
      return "scheduled run skipped because the service is too large to be updated; make it "
             "smaller";
    case Action::kSkippedRefused:
      return "scheduled run skipped because admission has refused it";
    case Action::kSkippedStandby:
      return "scheduled run skipped because the recovered cluster waits for `swarmctl backup "
             "resume`";
    case Action::kNone:
      break;
  }
  return "";
}

}  // namespace

Schedules::Schedules(ComponentContext& context, Options options, automation::Author author)
    : context_(context), options_(std::move(options)), author_(std::move(author)) {}

void Schedules::Begin(const ViewPtr& view) {
  (void)view->ForEach<pb::Service>(By::All(), [this](const pb::Service& service) {
    if (HasLabel(service)) VisitSoon(service.id(), kStartupDelay);
  });
  // Also visit recorded services that are gone or have lost their labels, to remove their records.
  for (const std::string& id : RecordedServices(*view)) VisitSoon(id, kStartupDelay);
}

void Schedules::OnCommit(const Commit& commit) {
  for (const swarm::Event& event : commit.events) {
    if (event.table != Table::kService) continue;
    const auto& service = *event.As<pb::Service>();
    if (event.change == Change::kRemove || !HasLabel(service)) refusals_.erase(service.id());
    const bool known = next_visits_.contains(service.id()) || label_errors_.contains(service.id());
    if (known || (event.change != Change::kRemove && HasLabel(service))) {
      changed_.insert(service.id());
      VisitSoon(service.id(), Duration::zero());
    }
  }
}

void Schedules::VisitAt(const std::string& service_id, cron::Time time) {
  next_visits_[service_id] = {time, context_.Now()};
  reconciler_.Enqueue(service_id);
}

void Schedules::VisitSoon(const std::string& service_id, Duration delay) {
  VisitAt(service_id, std::chrono::ceil<std::chrono::seconds>(context_.Now() + delay));
}

void Schedules::Reconcile(const std::string& service_id, kit::Reconciler::Done done) {
  if (!next_visits_.contains(service_id)) return done({});
  Due& due = next_visits_.at(service_id);
  const WallTime now = context_.Now();
  // The clock was set back, so the planned time may be months away. Plan again.
  if (now < std::exchange(due.checked_at, now)) due.time = {};
  if (due.time <= now) return Visit(service_id, Action::kRan, std::move(done));
  done(kit::Reconciled::AgainAfter(std::min<Duration>(due.time - now, kLongestSleep)));
}

void Schedules::Visit(const std::string& service_id, Action run, kit::Reconciler::Done done) {
  changed_.erase(service_id);
  auto outcome = std::make_shared<Outcome>();
  author_.Update(
      context_, {service_id, "ScheduledRun"},
      [outcome, service_id, run, now = context_.Now(), options = options_](Transaction& tx) {
        auto made = VisitService(tx, service_id, now, options, run);
        if (!made.ok()) return made.status();
        *outcome = *std::move(made);
        return Status::Ok();
      },
      [this, outcome, service_id, run, done = std::move(done)](const Status& status) mutable {
        // Retrying would not help, so record the run as skipped.
        if (run == Action::kRan && status.cause() == Cause::kTooLarge) {
          return Visit(service_id, Action::kSkippedTooLarge, std::move(done));
        }
        if (run == Action::kRan && automation::IsRefused(status)) {
          refusals_[service_id] = context_.logger().Raise(
              "scheduled run refused", {{"service.id", service_id}, {"error", status.message()}});
          return Visit(service_id, Action::kSkippedRefused, std::move(done));
        }
        if (status.ok() && run == Action::kRan && outcome->action == Action::kRan)
          refusals_.erase(service_id);
        if (status.ok()) Report(service_id, *outcome);
        done(status);
      });
}

void Schedules::Report(const std::string& service_id, const Outcome& outcome) {
  if (outcome.action == Action::kSkippedTooLarge) {
    context_.logger().Warn(TextOf(outcome.action), {{"service.id", service_id}});
  } else if (outcome.action != Action::kNone) {
    context_.logger().Info(TextOf(outcome.action), {{"service.id", service_id}});
  }
  if (outcome.label_error.ok()) {
    label_errors_.erase(service_id);
  } else if (auto& [last, fault] = label_errors_[service_id];
             last != outcome.label_error.message()) {
    last = outcome.label_error.message();
    fault = context_.logger().Raise("service has no schedule because its labels are wrong",
                                    {{"service.id", service_id}, {"error", last}});
  }
  if (changed_.contains(service_id)) {
    // The service has changed, possibly after the visit read it, so visit it again.
    VisitSoon(service_id, Duration::zero());
  } else if (outcome.queued) {
    VisitSoon(service_id, kQueuedPollInterval);
  } else if (outcome.next) {
    VisitAt(service_id, *outcome.next);
  } else {
    next_visits_.erase(service_id);
  }
}

}  // namespace swarm::schedules
