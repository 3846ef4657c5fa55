#include "cron/next_run.h"

#include <fmt/core.h>

#include <chrono>
#include <string>

#include "cron/expression.h"
#include "model/service.h"

namespace swarm::cron {

std::optional<Time> NextRun(const Reader& reader, const pb::Service& service) {
  if (!model::Of(service).Has(option::kSchedule)) return std::nullopt;
  const auto record =
      reader.Get<pb::Resource>(fmt::format("{}.{}", option::kSchedule.key, service.id()));
  if (!record) return std::nullopt;
  const auto& fields = record->annotations().labels();
  if (!fields.contains("schedule") || !fields.contains("settled")) return std::nullopt;
  // The field `schedule` holds the expression, a space and the zone. The field `settled` holds the
  // time up to which all runs have been handled.
  const std::string& schedule = fields.at("schedule");
  const std::size_t space = schedule.rfind(' ');
  const auto times = Expression::Parse(schedule.substr(0, space));
  const auto zone = Zone::Find(schedule.substr(space + 1));
  absl::Time settled;
  if (!times.ok() || !zone.ok() ||
      !absl::ParseTime(absl::RFC3339_sec, fields.at("settled"), &settled, nullptr) ||
      settled < absl::UnixEpoch()) {
    return std::nullopt;
  }
  return times->Next(Time(std::chrono::seconds(absl::ToUnixSeconds(settled))), *zone);
}

}  // namespace swarm::cron
