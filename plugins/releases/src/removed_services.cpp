#include "removed_services.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "model/service.h"
#include "swarm/times.h"

namespace swarm::releases {
namespace {

using ::swarmd::v1::RemovedService;
using ::swarmd::v1::StackVariables;

constexpr std::size_t kMostRemovalRecords = 500;
constexpr std::size_t kMostRemovalBytes = std::size_t{64} << 10;

RemovedService RemovalOf(const pb::Service& service, WallTime now) {
  RemovedService out;
  out.set_name(service.spec().annotations().name());
  SetTimestamp(now, out.mutable_removed_at());
  out.set_sources(std::string(model::Of(service).Value(option::kVariables)));
  out.set_defined_in(std::string(model::Of(service).Value(option::kDefinedIn)));
  for (const std::string& entry : service.spec().task().container().env()) {
    const std::size_t equal = entry.find('=');
    if (equal != std::string::npos && equal + 1 < entry.size())
      out.add_filled(entry.substr(0, equal));
  }
  return out;
}

Status MakeRoomForRemovals(Transaction& tx) {
  if (kRemovedServices.Keys(tx).size() < kMostRemovalRecords) return Status::Ok();
  const auto all = kRemovedServices.List(tx);
  const auto oldest = std::ranges::min_element(all, {}, [](const auto& record) {
    const auto& removed = record.value.removed_services();
    return removed.empty() ? 0 : removed.rbegin()->removed_at().seconds();
  });
  return oldest == all.end() ? Status::Ok() : kRemovedServices.Remove(tx, oldest->key);
}

// Without `removal`, the service is forgotten.
Status NoteRemoval(Transaction& tx, const std::string& key, const std::string& name,
                   const std::optional<RemovedService>& removal) {
  StackVariables record = kRemovedServices.Get(tx, key).value_or(StackVariables());
  auto& removed = *record.mutable_removed_services();
  if (const auto old = std::ranges::find(removed, name, &RemovedService::name);
      old != removed.end())
    removed.erase(old);
  if (removal) *removed.Add() = *removal;
  while (removed.size() > 1 && record.ByteSizeLong() > kMostRemovalBytes)
    removed.erase(removed.begin());
  if (removed.empty()) return kRemovedServices.Remove(tx, key);
  if (!kRemovedServices.Has(tx, key)) SWARM_RETURN_IF_ERROR(MakeRoomForRemovals(tx));
  return kRemovedServices.Put(tx, key, record);
}

}  // namespace

void TrackRemovedServices(ComponentContext& context, const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kService || event.change == Change::kUpdate) continue;
    const auto service = event.Shared<pb::Service>();
    const model::Service meaning = model::Of(*service);
    if (meaning.deployed_stack().empty() || meaning.IsOneOff()) continue;
    const std::string key = kit::DerivedId(meaning.deployed_stack());
    std::optional<RemovedService> removal;
    if (event.change == Change::kRemove && meaning.Has(option::kVariables))
      removal = RemovalOf(*service, context.Now());
    if (!removal && !kRemovedServices.Has(*context.Read(), key)) continue;
    // An error is ignored, because the removal has happened, and nobody waits for this write.
    context.Update([key, name = service->spec().annotations().name(),
                    removal](Transaction& tx) { return NoteRemoval(tx, key, name, removal); },
                   [](const Status&) {});
  }
}

}  // namespace swarm::releases
