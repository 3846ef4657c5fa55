#include "last_policy.h"

#include <algorithm>

#include "access/volume_owner.h"
#include "coverage.h"
#include "jobs/one_off.h"
#include "service_data/labels.h"
#include "volumes/stored_copies.h"

namespace swarm::backup {
namespace {

api::LastBackupPolicy LabelsToKeep(const pb::Service& service) {
  api::LastBackupPolicy kept;
  for (const auto& [key, value] : service.spec().annotations().labels()) {
    if (key == "swarm.backup" || key == "swarm.backup.schedule" || key == "swarm.backup.keep" ||
        (key == service_data::kPolicyLabel && value == service_data::kDisposable))
      (*kept.mutable_labels())[key] = value;
  }
  return kept;
}

}  // namespace

ServicePtr FormerUserIn(const Event& event) {
  auto now = std::static_pointer_cast<const pb::Service>(event.object);
  if (event.change == Change::kRemove) return now;
  auto before = std::static_pointer_cast<const pb::Service>(event.old_object);
  const auto is_kept = [&now](const pb::Mount& mount) {
    return std::ranges::any_of(
        now->spec().task().container().mounts(),
        [&mount](const pb::Mount& other) { return other.source() == mount.source(); });
  };
  return before && !std::ranges::all_of(before->spec().task().container().mounts(), is_kept)
             ? before
             : nullptr;
}

bool ChangesLastPolicies(const Reader& store, const pb::Service& removed) {
  const pb::ServiceSpec& spec = removed.spec();
  return !spec.task().container().mounts().empty() && !jobs::IsOneOff(spec) &&
         !IsScratch(spec.annotations().name()) &&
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
    const auto writes = [&item](const pb::Mount& mount) {
      return !mount.readonly() && !item.copy.volume().has_slot() && Mounts(mount, item);
    };
    if (std::ranges::none_of(removed.spec().task().container().mounts(), writes) ||
        access::OwningStack(tx, item.name(), item.copy.stack()) != StackOf(removed))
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
