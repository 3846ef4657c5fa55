#include "saved_hostnames.h"

#include "kit/records.h"
#include "slots/hostname.h"

namespace swarm::orchestrator {
namespace {

// Hostnames are saved only up to this slot number, because the whole record is rewritten for each
// removed slot.
constexpr std::uint64_t kLastSavedSlot = 256;

// Keyed by service ID. The labels map slot numbers to hostnames.
constexpr kit::Records<pb::Annotations> kHostnames(
    {.kind = "swarmd.slot-hostnames",
     .prefix = "swarmd.slot-hostnames.",
     .description = "The hostnames of removed replicas that have data",
     .max_count = kit::kNoLimit});

}  // namespace

Status SaveHostname(Transaction& tx, const Task& task) {
  const std::string hostname = slots::HostnameToInherit(task);
  if (hostname.empty() || task.slot > kLastSavedSlot) return Status::Ok();
  pb::Annotations saved = kHostnames.Get(tx, task.service_id).value_or(pb::Annotations());
  (*saved.mutable_labels())[std::to_string(task.slot)] = hostname;
  const Status status = kHostnames.Put(tx, task.service_id, saved);
  // An unreadable record must not keep the service from being scaled.
  return status.code() == Code::kDataLoss ? Status::Ok() : status;
}

std::string SavedHostname(const Reader& reader, const std::string& service_id, std::uint64_t slot) {
  const auto saved = slot > kLastSavedSlot ? std::nullopt : kHostnames.Get(reader, service_id);
  if (!saved) return "";
  const auto found = saved->labels().find(std::to_string(slot));
  return found == saved->labels().end() ? "" : found->second;
}

std::vector<std::string> ServicesWithSavedHostnames(const Reader& reader) {
  return kHostnames.Keys(reader);
}

void ForgetHostnames(ComponentContext& context, const std::string& service_id) {
  if (!kHostnames.Has(*context.Read(), service_id)) return;
  context.Update([service_id](Transaction& tx) { return kHostnames.Remove(tx, service_id); },
                 [](const Status&) {});
}

}  // namespace swarm::orchestrator
