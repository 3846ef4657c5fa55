#include "record.h"
#include "kit/records.h"

#include <memory>
#include <utility>
#include <vector>

namespace swarm::schedules {
namespace {

constexpr std::string_view kSchedule = "schedule";
constexpr std::string_view kSettled = "settled";
constexpr std::string_view kLastRun = "last-run";
constexpr std::string_view kQueued = "queued";

std::string IdOf(std::string_view service_id) {
  return std::string(kKind) + "." + std::string(service_id);
}

std::optional<cron::Time> ReadTime(const std::string& text) {
  absl::Time time;
  std::string error;
  if (!absl::ParseTime(absl::RFC3339_sec, text, &time, &error)) return std::nullopt;
  // Reject times before 1970: any client can write a resource, and the parser even accepts
  // "infinite-past".
  if (time < absl::UnixEpoch()) return std::nullopt;
  return cron::Time(std::chrono::seconds(absl::ToUnixSeconds(time)));
}

std::optional<Record> Decode(const pb::Resource& resource) {
  const auto& labels = resource.annotations().labels();
  const auto text = [&labels](std::string_view key) {
    const auto found = labels.find(std::string(key));
    return found == labels.end() ? std::string() : found->second;
  };
  const auto settled = ReadTime(text(kSettled));
  if (!settled) return std::nullopt;
  return Record{text(kSchedule), *settled, ReadTime(text(kLastRun)), text(kQueued) == "true"};
}

void Encode(const Record& record, pb::Annotations* annotations) {
  auto& labels = *annotations->mutable_labels();
  labels[std::string(kSchedule)] = record.schedule;
  labels[std::string(kSettled)] = cron::Format(record.settled);
  if (record.last_run) labels[std::string(kLastRun)] = cron::Format(*record.last_run);
  if (record.queued) labels[std::string(kQueued)] = "true";
}

// These records have no payload: their fields are stored as labels.
constexpr kit::UntypedRecords kRuns({.kind = kKind,
                                     .prefix = "swarm.schedule.",
                                     .description = "Records of the runs of scheduled services",
                                     .max_count = kit::kNoLimit});

}  // namespace

std::optional<Record> ReadRecord(const Reader& reader, std::string_view service_id) {
  const auto resource = reader.Get<pb::Resource>(IdOf(service_id));
  return resource ? Decode(*resource) : std::nullopt;
}

Status WriteRecord(Transaction& tx, const std::string& service_id, const Record& record) {
  kit::PutOptions options{.id = IdOf(service_id)};
  Encode(record, &options.annotations);
  return kRuns.PutEmpty(tx, service_id, options);
}

Status RemoveRecord(Transaction& tx, std::string_view service_id) {
  return kRuns.Remove(tx, std::string(service_id));
}

std::vector<std::string> RecordedServices(const Reader& reader) { return kRuns.Keys(reader); }

}  // namespace swarm::schedules
