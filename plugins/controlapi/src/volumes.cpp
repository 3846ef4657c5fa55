// The control API for cluster volumes. It only writes the objects; the component `volumes` manages
// their storage.
//
// Docker Engines look up volumes that do not exist, before they create a local volume and after
// they remove it. They continue only if the answer is "not found".
#include <memory>
#include <string>
#include <utility>

#include "answer.h"
#include "filters.h"
#include "generation/volumes.h"
#include "messages.h"
#include "registrar.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::controlapi {
namespace {

Status CheckSpec(const pb::VolumeSpec& spec) {
  if (!spec.has_driver()) return Invalid("driver must be specified");
  if (spec.annotations().name().empty()) return Invalid("meta: name must be provided");
  if (!spec.has_access_mode()) return Invalid("AccessMode must not be nil");
  if (!spec.access_mode().has_mount() && !spec.access_mode().has_block()) {
    return Invalid("Volume AccessMode must specify either Mount or Block access type");
  }
  return Status::Ok();
}

Status CheckSecrets(const Reader& reader, const pb::VolumeSpec& spec) {
  std::string missing;
  int count = 0;
  for (const pb::VolumeSecret& secret : spec.secrets()) {
    const auto stored = reader.Get<pb::Secret>(secret.secret());
    if (stored && !stored->internal()) continue;
    missing += (count++ == 0 ? "" : ", ") + secret.secret();
  }
  if (count == 0) return Status::Ok();
  return Invalid((count == 1 ? "secret not found: " : "secrets not found: ") + missing,
                 Cause::kMissingSecretOrConfig);
}

void CreateVolume(Call call, std::shared_ptr<const pb::CreateVolumeRequest> request) {
  if (!request->has_spec()) return call.reply(Invalid("spec must not be nil"));
  if (const Status spec = CheckSpec(request->spec()); !spec.ok()) return call.reply(spec);
  auto volume = std::make_shared<pb::Volume>();
  volume->set_id(call.backend->NewObjectId());
  *volume->mutable_spec() = request->spec();
  const std::string self = call.backend->node_id();
  TransactObject<pb::Volume>(
      std::move(call),
      [volume, self](Transaction& tx) -> Result<std::shared_ptr<const pb::Volume>> {
        SWARM_RETURN_IF_ERROR(CheckSecrets(tx, volume->spec()));
        SWARM_RETURN_IF_ERROR(generation::CheckVolumesMayChange(tx, self));
        return Create<pb::Volume>(tx, volume);
      },
      [](std::shared_ptr<const pb::Volume> created) {
        return AnswerWith<pb::CreateVolumeResponse, pb::Volume>(
            std::move(created), &pb::CreateVolumeResponse::unsafe_arena_set_allocated_volume,
            &pb::CreateVolumeResponse::unsafe_arena_release_volume);
      });
}

// Compares an optional field of two messages. An empty field differs from an absent field.
template <class Message>
bool SameField(bool has_a, const Message& a, bool has_b, const Message& b) {
  return has_a == has_b && Same(a, b);
}

// Refuses changes to the fields with which the storage was created.
Status CheckUnchanged(const pb::VolumeSpec& now, const pb::VolumeSpec& wanted) {
  const char* changed = nullptr;
  if (now.annotations().name() != wanted.annotations().name()) {
    changed = "Name";
  } else if (now.group() != wanted.group()) {
    changed = "Group";
  } else if (!SameField(now.has_accessibilityrequirements(), now.accessibilityrequirements(),
                        wanted.has_accessibilityrequirements(),
                        wanted.accessibilityrequirements())) {
    changed = "AccessibilityRequirements";
  } else if (!SameField(now.has_driver(), now.driver(), wanted.has_driver(), wanted.driver())) {
    changed = "Driver";
  } else if (!SameField(now.has_access_mode(), now.access_mode(), wanted.has_access_mode(),
                        wanted.access_mode())) {
    changed = "AccessMode";
  } else if (!SameList(now.secrets(), wanted.secrets())) {
    changed = "Secrets";
  } else if (!SameField(now.has_capacity_range(), now.capacity_range(), wanted.has_capacity_range(),
                        wanted.capacity_range())) {
    changed = "CapacityRange";
  }
  return changed ? Invalid(std::string(changed) + " cannot be updated") : Status::Ok();
}

void UpdateVolume(Call call, std::shared_ptr<const pb::UpdateVolumeRequest> request) {
  if (request->volume_id().empty()) return call.reply(Invalid("VolumeID must not be empty"));
  if (!request->has_spec()) return call.reply(Invalid("Spec must not be empty"));
  if (!request->has_volume_version()) {
    return call.reply(Invalid("VolumeVersion must not be empty"));
  }
  const std::string self = call.backend->node_id();
  TransactObject<pb::Volume>(
      std::move(call),
      [request, self](Transaction& tx) -> Result<std::shared_ptr<const pb::Volume>> {
        const auto stored = tx.Get<pb::Volume>(request->volume_id());
        if (!stored) return NotFound("volume", request->volume_id());
        SWARM_RETURN_IF_ERROR(CheckUnchanged(stored->spec(), request->spec()));
        SWARM_RETURN_IF_ERROR(generation::CheckVolumesMayChange(tx, self));
        auto volume = std::make_shared<pb::Volume>(*stored);
        *volume->mutable_meta()->mutable_version() = request->volume_version();
        *volume->mutable_spec()->mutable_annotations()->mutable_labels() =
            request->spec().annotations().labels();
        volume->mutable_spec()->set_availability(request->spec().availability());
        return Update<pb::Volume>(tx, std::move(volume));
      },
      [](std::shared_ptr<const pb::Volume> updated) {
        return AnswerWith<pb::UpdateVolumeResponse, pb::Volume>(
            std::move(updated), &pb::UpdateVolumeResponse::unsafe_arena_set_allocated_volume,
            &pb::UpdateVolumeResponse::unsafe_arena_release_volume);
      });
}

Result<Payload> GetVolume(const Backend& backend, const pb::GetVolumeRequest& request) {
  auto volume = backend.store().Read()->Get<pb::Volume>(request.volume_id());
  if (!volume) return NotFound("volume", request.volume_id());
  return AnswerWith<pb::GetVolumeResponse, pb::Volume>(
      std::move(volume), &pb::GetVolumeResponse::unsafe_arena_set_allocated_volume,
      &pb::GetVolumeResponse::unsafe_arena_release_volume);
}

Result<Payload> ListVolumes(const Backend& backend, const pb::ListVolumesRequest& request) {
  const auto& f = request.filters();
  const By by = Query()
                    .Or(f.names(), By::Name)
                    .Or(f.id_prefixes(), By::IdPrefix)
                    .Or(f.groups(), By::VolumeGroup)
                    .Or(f.drivers(), By::Driver)
                    .Or(f.name_prefixes(), By::NamePrefix)
                    .Done();
  const auto fits = [&f](const pb::Volume& volume) {
    const pb::VolumeSpec& spec = volume.spec();
    return FitsNameIdAndLabels(f, volume) && FitsAny(f.groups(), spec.group()) &&
           FitsAny(f.drivers(), spec.driver().name());
  };
  SWARM_ASSIGN_OR_RETURN(auto found, Select<pb::Volume>(*backend.store().Read(), by, fits));
  return AnswerWithAll<pb::ListVolumesResponse, pb::Volume>(
      std::move(found), &pb::ListVolumesResponse::mutable_volumes);
}

Status Remove(const pb::RemoveVolumeRequest& request, const std::string& self, Transaction& tx) {
  const std::string& id = request.volume_id();
  const auto stored = tx.Get<pb::Volume>(id);
  if (!stored) return NotFound("volume", id);
  SWARM_RETURN_IF_ERROR(generation::CheckVolumesMayChange(tx, self));
  if (request.force()) return tx.Remove<pb::Volume>(id);
  if (!stored->publish_status().empty())
    return Precondition("volume is still in use", Cause::kInUse);
  // The component `volumes` deletes the storage first, and then removes the object.
  auto volume = std::make_shared<pb::Volume>(*stored);
  volume->set_pending_delete(true);
  return tx.Update(std::move(volume));
}

void RemoveVolume(Call call, std::shared_ptr<const pb::RemoveVolumeRequest> request) {
  const std::string self = call.backend->node_id();
  Transact(
      std::move(call), [request, self](Transaction& tx) { return Remove(*request, self, tx); },
      [] { return Payload::Of(pb::RemoveVolumeResponse()); });
}

}  // namespace

void RegisterVolumes(Registrar& registrar) {
  registrar.Write(pb::Control::kCreateVolume, CreateVolume);
  registrar.Read(pb::Control::kGetVolume, GetVolume);
  registrar.Write(pb::Control::kUpdateVolume, UpdateVolume);
  registrar.Read(pb::Control::kListVolumes, ListVolumes);
  registrar.Write(pb::Control::kRemoveVolume, RemoveVolume);
}

}  // namespace swarm::controlapi
