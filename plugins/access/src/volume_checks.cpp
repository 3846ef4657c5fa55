#include "volume_checks.h"

#include <fmt/core.h>

#include <set>
#include <string_view>
#include <vector>

#include "base/strings.h"
#include "field_table.h"
#include "label_rights.h"
#include "model/service.h"
#include "ownership.h"
#include "service_limits.h"
#include "volumes/stored_copies.h"

namespace swarm::access {
namespace {

using swarmd::v1::LocalVolume;
using swarmd::v1::NodeVolume;

Status ForeignVolume(const Caller& caller, const std::string& name) {
  return {Code::kPermissionDenied,
          "volume " + name + " is in none of the stacks of the grant " + caller.name + " (" +
              base::Join(caller.stacks, ", ") +
              ")\nhint: use a name that begins with STACK_ and that no other stack owns, or ask "
              "an administrator, who can change the owner with `swarmctl volume owner`"};
}

// Refuses a driver and options that the grant is not permitted to use. Driver options can turn any
// folder or disk of the node into a volume.
Status CheckVolumeOptions(const Viewpoint& from, const NodeVolume& volume) {
  pb::Driver driver;
  driver.set_name(volume.driver());
  *driver.mutable_options() = volume.options();
  const auto asked = privileges::AskedByVolume(driver);
  if (!asked || from.Permits(*asked, nullptr)) return Status::Ok();
  return privileges::Refusal(
      volume.name(), {*asked},
      from.caller.name +
          " is a deployer, and the volume's options give access to the node's files. An admin can "
          "permit it with the plugin admission-policy",
      from.caller.name, "volume");
}

// A slot's volume belongs to one task, so using it needs the same rights as an exec into that task.
Status CheckSlotVolume(Lookups& lookups, const NodeVolume& volume) {
  const auto service = lookups.Find<pb::Service>(volume.slot().service_id());
  if (!service || !lookups.from.Owns(service->spec().annotations())) {
    return ForeignVolume(lookups.from.caller, volume.name());
  }
  const Status reach = CheckReach(lookups, service->spec(), nullptr);
  return reach.ok() ? reach : reach.WithContext("a deployer cannot use volume " + volume.name());
}

Status CheckCopies(Lookups& lookups, const std::vector<LocalVolume>& copies) {
  const Viewpoint& from = lookups.from;
  std::set<std::string> checked_services;
  for (const LocalVolume& copy : copies) {
    const NodeVolume& volume = copy.volume();
    if (volume.kind() != NodeVolume::SLOT) {
      if (IsPattern(volume.name()) || !lookups.names.OwnsVolume(volume.name()))
        return ForeignVolume(from.caller, volume.name());
    } else if (copy.has_expires_at()) {
      // The volume's service was removed.
      if (!from.caller.Sees(copy.stack())) return ForeignVolume(from.caller, volume.name());
    } else if (checked_services.insert(volume.slot().service_id()).second) {
      SWARM_RETURN_IF_ERROR(CheckSlotVolume(lookups, volume));
    }
    SWARM_RETURN_IF_ERROR(CheckVolumeOptions(from, volume));
  }
  return Status::Ok();
}

std::set<std::string> NearVolumes(const pb::ServiceSpec& spec) {
  std::set<std::string> names;
  const std::string_view label = model::Of(spec).Value(option::kVolumesNear);
  for (const std::string& name : base::SplitNonEmpty(label, ",")) {
    names.emplace(base::Trim(name));
  }
  return names;
}

}  // namespace

Status CheckOwnVolume(Lookups& lookups, const std::string& name) {
  const Viewpoint& from = lookups.from;
  if (name.starts_with('/')) {
    return {Code::kPermissionDenied, name + " is a folder of a node, so it needs the role admin"};
  }
  auto copies = volumes::StoredCopies(*from.view, name);
  if (copies.empty()) copies.emplace_back().mutable_volume()->set_name(name);
  return CheckCopies(lookups, copies);
}

Status CheckNewVolume(Lookups& lookups, const swarmd::v1::CreateLocalVolumeRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckOwnVolume(lookups, request.name()));
  // Refuse swarm's own labels and the label of another stack: nodes and the leader identify the
  // owner of a volume by them.
  for (const auto& [label, value] : request.labels()) {
    if (NeedsOfLabel(label, LabelledObject::kVolume) == option::Needs::kNothing &&
        (label != kStackLabel || lookups.from.caller.Sees(value)))
      continue;
    return {Code::kPermissionDenied, "volume " + request.name() + ": the label " + label +
                                         " could give it to another stack\nhint: leave it out"};
  }
  NodeVolume volume;
  volume.set_name(request.name());
  *volume.mutable_options() = request.options();
  SWARM_RETURN_IF_ERROR(CheckVolumeOptions(lookups.from, volume));
  pb::Mount::VolumeOptions as_mounted;
  *as_mounted.mutable_driver_config()->mutable_options() = request.options();
  return CheckFields(lookups.from, "volume " + request.name(), as_mounted, nullptr);
}

Status CheckNearLabel(const Lookups& lookups, const pb::ServiceSpec& spec,
                      const pb::ServiceSpec* stored) {
  std::set<std::string> added = NearVolumes(spec);
  if (stored != nullptr) {
    for (const std::string& name : NearVolumes(*stored)) added.erase(name);
  }
  if (added.empty()) return Status::Ok();
  const Viewpoint& from = lookups.from;
  for (const std::string& name : added) {
    if (lookups.names.OwnsVolume(name) || from.Permits({privileges::Kind::kVolume, name}, nullptr))
      continue;
    return ForeignVolume(from.caller, name)
        .WithContext(fmt::format("service {}: label {}", spec.annotations().name(),
                                 option::kVolumesNear.key));
  }
  return Status::Ok();
}

Status CheckLaterImport(Payload* request) {
  SWARM_ASSIGN_OR_RETURN(const auto parsed, request->As<swarmd::v1::ImportLocalVolumeRequest>());
  if (!parsed->name().empty() || !parsed->restored().empty()) {
    return {Code::kPermissionDenied, "only the first request of an import may name its volume"};
  }
  *request = Payload::FromMessage(parsed);
  return Status::Ok();
}

}  // namespace swarm::access
