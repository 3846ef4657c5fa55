#include "last_policy.h"

#include <algorithm>

#include "access/volume_owner.h"
#include "coverage.h"
#include "model/service.h"
#include "volumes/stored_copies.h"

namespace swarm::backup {
namespace {

api::LastBackupPolicy LabelsToKeep(const pb::Service& service) {
  api::LastBackupPolicy kept;
  const model::Service former = model::Of(service);
  const auto keep = [&](const option::Declaration& label) {
    if (const std::string* text = former.TextOf(label)) label.Set(kept.mutable_labels(), *text);
  };
  keep(option::kBackup);
  keep(option::kBackupSchedule);
  keep(option::kBackupKeep);
  if (former.IsDisposable()) keep(option::kVolumes);
  return kept;
}

}  // namespace

ServicePtr FormerUserIn(const Event& event) {
  auto now = event.Shared<pb::Service>();
  if (event.change == Change::kRemove) return now;
  auto before = event.OldShared<pb::Service>();
  const auto is_kept = [&now](const model::Mount& mount) {
    return std::ranges::contains(model::Of(*now).Mounts(), mount.source(), &model::Mount::source);
  };
  return before && !std::ranges::all_of(model::Of(*before).Mounts(), is_kept) ? before : nullptr;
}

bool ChangesLastPolicies(const Reader& store, const pb::Service& removed) {
  const model::Service former = model::Of(removed);
  return former.HasMounts() && !former.IsOneOff() && !IsScratch(former.name()) &&
         (!LabelsToKeep(removed).labels().empty() || !kLastPolicies.Keys(store).empty());
}

Status KeepLastPolicy(Transaction& tx, const pb::Service& removed) {
  for (const auto& record : kLastPolicies.List(tx)) {
    if (volumes::StoredCopies(tx, record.value.volume()).empty())
      SWARM_RETURN_IF_ERROR(kLastPolicies.Remove(tx, record.key));
  }
  api::LastBackupPolicy kept = LabelsToKeep(removed);
  SWARM_ASSIGN_OR_RETURN(const auto copies, tx.Find<pb::Resource>(By::OfKind(volumes::kCopyKind)));
  for (const auto& record : copies) {
    Item item;
    if (!record->payload().UnpackTo(&item.copy)) continue;
    const auto writes = [&item](const model::Mount& mount) {
      return mount.writable() && !item.copy.volume().has_slot() && Mounts(mount, item);
    };
    if (std::ranges::none_of(model::Of(removed).Mounts(), writes) ||
        access::OwningStack(tx, item.name(), item.copy.stack()) != model::StackOf(removed))
      continue;
    kept.set_volume(item.name());
    const std::string key = kit::DerivedId(item.name());
    SWARM_RETURN_IF_ERROR(kept.labels().empty() ? kLastPolicies.Remove(tx, key)
                                                : kLastPolicies.Put(tx, key, kept));
  }
  return Status::Ok();
}

pb::ServiceSpec LastPolicyOf(const Reader& store, const std::string& volume) {
  pb::ServiceSpec spec;
  if (const auto kept = kLastPolicies.Get(store, kit::DerivedId(volume)))
    *spec.mutable_annotations()->mutable_labels() = kept->labels();
  return spec;
}

}  // namespace swarm::backup
