#include "record.h"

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
  // Any client can write a resource, and the parser even takes "infinite-past".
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

void Encode(const Record& record, pb::Resource* resource) {
  auto& labels = *resource->mutable_annotations()->mutable_labels();
  labels.clear();
  labels[std::string(kSchedule)] = record.schedule;
  labels[std::string(kSettled)] = cron::Format(record.settled);
  if (record.last_run) labels[std::string(kLastRun)] = cron::Format(*record.last_run);
  if (record.queued) labels[std::string(kQueued)] = "true";
}

// Resources need an extension that says that there is such a kind.
Status AllowKind(Transaction& tx) {
  SWARM_ASSIGN_OR_RETURN(const auto found, tx.Find<pb::Extension>(By::Name(std::string(kKind))));
  if (!found.empty()) return Status::Ok();
  auto extension = std::make_shared<pb::Extension>();
  extension->set_id(std::string(kKind));
  extension->mutable_annotations()->set_name(std::string(kKind));
  extension->set_description("What is known of the runs of services with a schedule");
  return tx.Create(std::move(extension));
}

}  // namespace

std::optional<Record> ReadRecord(const Reader& reader, std::string_view service_id) {
  const auto resource = reader.Get<pb::Resource>(IdOf(service_id));
  return resource ? Decode(*resource) : std::nullopt;
}

Status WriteRecord(Transaction& tx, const std::string& service_id, const Record& record) {
  if (const auto stored = tx.Get<pb::Resource>(IdOf(service_id))) {
    if (Decode(*stored) == record) return Status::Ok();
    auto changed = std::make_shared<pb::Resource>(*stored);
    Encode(record, changed.get());
    return tx.Update(std::move(changed));
  }
  SWARM_RETURN_IF_ERROR(AllowKind(tx));
  auto resource = std::make_shared<pb::Resource>();
  resource->set_id(IdOf(service_id));
  resource->mutable_annotations()->set_name(IdOf(service_id));
  resource->set_kind(std::string(kKind));
  Encode(record, resource.get());
  return tx.Create(std::move(resource));
}

Status RemoveRecord(Transaction& tx, std::string_view service_id) {
  const std::string id = IdOf(service_id);
  return tx.Get<pb::Resource>(id) ? tx.Remove<pb::Resource>(id) : Status::Ok();
}

std::vector<std::string> RecordedServices(const Reader& reader) {
  std::vector<std::string> out;
  const std::size_t prefix = kKind.size() + 1;
  (void)reader.FindMessages(Table::kResource, By::OfKind(std::string(kKind)),
                            [&](const MessagePtr& message) {
                              const auto& id = static_cast<const pb::Resource&>(*message).id();
                              if (id.size() > prefix) out.push_back(id.substr(prefix));
                              return true;
                            });
  return out;
}

}  // namespace swarm::schedules
