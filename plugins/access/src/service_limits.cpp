#include "service_limits.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "field_table.h"
#include "label_rights.h"
#include "model/service.h"
#include "ownership.h"
#include "privileges/grant.h"
#include "registry/reference.h"
#include "service/payload_version.h"
#include "volumes/stored_copies.h"

namespace swarm::access {
namespace {

using privileges::Asked;
using privileges::Kind;

constexpr std::string_view kGroupPrefix = "group:";

// Collects the objects that a service uses and that belong to other stacks or to no stack.
class ForeignUses {
 public:
  explicit ForeignUses(Lookups& lookups) : lookups_(lookups) {}

  std::vector<Asked> Of(const pb::ServiceSpec& spec) {
    service_ = spec.annotations().name();
    annotations_ = &spec.annotations();
    for (const pb::NetworkAttachmentConfig* attachment : AttachmentsOf(spec)) {
      const auto network = lookups_.Find<pb::Network>(attachment->target());
      // The host network has a separate permission.
      if (network && !IsHostNetwork(*network)) Add(Kind::kNetwork, network->spec().annotations());
    }
    const pb::ContainerSpec& container = spec.task().container();
    for (const auto& use : container.secrets())
      AddPayload<pb::Secret>(Kind::kSecret, use.secret_id());
    for (const auto& use : container.configs())
      AddPayload<pb::Config>(Kind::kConfig, use.config_id());
    // The dispatcher sends the referenced secrets and configs to the node too.
    for (const pb::ResourceReference& use : spec.task().resource_references()) {
      if (use.resource_type() == pb::SECRET)
        AddPayload<pb::Secret>(Kind::kSecret, use.resource_id());
      if (use.resource_type() == pb::CONFIG)
        AddPayload<pb::Config>(Kind::kConfig, use.resource_id());
    }
    for (const model::Mount& mount : model::MountsOf(container)) {
      if (mount.Is(model::Mount::Kind::kVolume)) AddVolume(mount.source());
      if (mount.Is(model::Mount::Kind::kCluster)) AddClusterVolumes(mount.source());
    }
    return std::exchange(found_, {});
  }

 private:
  void Add(Asked asked) {
    if (std::ranges::count(found_, asked) == 0) found_.push_back(std::move(asked));
  }

  void Add(Kind kind, const pb::Annotations& object) {
    if (!lookups_.from.Owns(object)) Add({kind, object.name()});
  }

  // A missing secret or config is skipped, because the leader refuses the reference. A permission
  // names either all its versions or one of them.
  template <class Object>
  void AddPayload(Kind kind, const std::string& id) {
    const auto object = lookups_.Find<Object>(id);
    if (!object) return;
    const pb::Annotations& annotations = object->spec().annotations();
    if (lookups_.from.Owns(annotations)) return;
    const bool names_version = lookups_.from.Permits({kind, annotations.name()}, annotations_);
    Add({kind, names_version ? annotations.name() : services::NameInStack(annotations)});
  }

  // Returns whether the volume belongs to one slot of a service. Its name is generated, so a spec
  // that mounts it by name needs a permission.
  bool IsOfSlot(const std::string& volume) const {
    return std::ranges::any_of(
        volumes::StoredCopies(*lookups_.from.view, volume),
        [](const auto& copy) { return copy.volume().kind() == swarmd::v1::NodeVolume::SLOT; });
  }

  void AddVolume(const std::string& source) {
    const std::string volume = VolumeNameOf(source, service_);
    if (lookups_.names.OwnsVolume(volume) && !IsOfSlot(volume)) return;
    Add({Kind::kVolume, source, source.contains("{{")});
  }

  // A cluster volume is a stored object, so its stack label takes precedence over its name.
  void AddClusterVolumes(const std::string& source) {
    const bool group = source.starts_with(kGroupPrefix);
    const std::string name = group ? source.substr(kGroupPrefix.size()) : source;
    const auto volumes =
        lookups_.from.view->Find<pb::Volume>(group ? By::VolumeGroup(name) : By::Name(name));
    const bool known = volumes.ok() && !volumes->empty();
    // Check the group's name too, because the group may get further volumes later.
    if (group || !known) AddVolume(name);
    if (!known) return;
    for (const auto& volume : *volumes) {
      const pb::Annotations& annotations = volume->spec().annotations();
      if (model::StackOf(annotations).empty()) {
        AddVolume(annotations.name());
      } else {
        Add(Kind::kVolume, annotations);
      }
    }
  }

  Lookups& lookups_;
  std::string service_;
  const pb::Annotations* annotations_ = nullptr;  // the service's
  std::vector<Asked> found_;
};

bool HasAlias(const pb::ServiceSpec* spec, const std::string& network_id,
              const std::string& alias) {
  if (spec == nullptr) return false;
  return std::ranges::any_of(AttachmentsOf(*spec), [&](const pb::NetworkAttachmentConfig* one) {
    return one->target() == network_id && (std::ranges::count(one->aliases(), alias) > 0 ||
                                           alias == spec->task().container().hostname());
  });
}

// Removes all labels except those that control automation and placement.
void ClearPlainLabels(google::protobuf::Map<std::string, std::string>* labels) {
  for (auto at = labels->begin(); at != labels->end();) {
    at = IsReservedLabel(at->first) ? std::next(at) : labels->erase(at);
  }
}

// Clears the fields that a deployer may change even on a service with extra privileges from an
// administrator. None of these fields decides what the service runs, where it runs, or what it can
// reach.
pb::ServiceSpec WithoutChangeable(pb::ServiceSpec spec, bool templates_read_labels) {
  ClearChangeable(&spec);
  if (!templates_read_labels) ClearPlainLabels(spec.mutable_annotations()->mutable_labels());
  if (spec.task().has_container()) {
    ClearPlainLabels(spec.mutable_task()->mutable_container()->mutable_labels());
  }
  return spec;
}

// Returns whether the secret or config is a template that may read the service's labels. A template
// can do so without naming them, as {{.}} does, or through another secret or config. So every
// template counts, except {{""}}, which stands for an empty file of a Compose project.
template <class Object>
bool IsTemplate(Lookups& lookups, const std::string& id) {
  const auto object = lookups.Find<Object>(id);
  return object && !object->spec().templating().name().empty() &&
         object->spec().data() != R"({{""}})";
}

bool MayReadLabels(Lookups& lookups, const pb::ContainerSpec& container) {
  return container.SerializeAsString().contains(".Labels") ||
         std::ranges::any_of(
             container.secrets(),
             [&](const auto& use) { return IsTemplate<pb::Secret>(lookups, use.secret_id()); }) ||
         std::ranges::any_of(container.configs(), [&](const auto& use) {
           return IsTemplate<pb::Config>(lookups, use.config_id());
         });
}

bool ChangesOnlyChangeable(Lookups& lookups, const pb::ServiceSpec& spec,
                           const pb::ServiceSpec& stored) {
  const bool reads_labels = MayReadLabels(lookups, stored.task().container());
  // Equivalent ignores the empty messages that Docker's client adds.
  return google::protobuf::util::MessageDifferencer::Equivalent(
      WithoutChangeable(spec, reads_labels), WithoutChangeable(stored, reads_labels));
}

// Checks the privileges that `spec` asks for, and its use of objects outside the caller's stacks.
// The service may keep what the spec `given` has if it runs the same image and command. `given` may
// be null.
Status CheckPrivilegesAndForeignUses(Lookups& lookups, const pb::ServiceSpec& spec,
                                     const pb::ServiceSpec* given) {
  const Viewpoint& from = lookups.from;
  SWARM_RETURN_IF_ERROR(
      privileges::CheckDeployer(from.policy, from.caller.name, spec, given, *from.view));
  ForeignUses uses(lookups);
  std::vector<Asked> foreign = uses.Of(spec);
  std::erase_if(foreign, [&](const Asked& one) { return from.Permits(one, &spec.annotations()); });
  if (!foreign.empty() && given != nullptr && privileges::IsSameProgram(*given, spec)) {
    const std::vector<Asked> kept = uses.Of(*given);
    std::erase_if(foreign, [&kept](const Asked& one) { return std::ranges::count(kept, one) > 0; });
  }
  if (foreign.empty()) return Status::Ok();
  return privileges::Refusal(spec.annotations().name(), foreign,
                             "that does not belong to the stacks of the grant " + from.caller.name,
                             from.caller.name);
}

bool TakesTraffic(const Lookups& lookups, const pb::ServiceSpec& spec, const pb::Network& network,
                  const std::string& alias) {
  if (lookups.names.OthersAnswerTo(alias, network.id())) return true;
  // An alias with a dot could stand for "tasks.NAME", or for a host outside of the cluster.
  return !lookups.from.Owns(network.spec().annotations()) &&
         (alias.find_first_of(".{") != std::string::npos ||
          !lookups.names.ReservingStackOf(alias, model::StackOf(spec)).empty());
}

// An image that is pinned by digest is not affected by what is loaded under its name.
bool RunsTag(const pb::ServiceSpec& spec, const registry::Reference& tag) {
  const auto image = registry::ParseReference(spec.task().container().image());
  return image.ok() && image->digest.empty() && image->tag == tag.tag &&
         image->FamiliarName() == tag.FamiliarName();
}

}  // namespace

Status CheckSize(const pb::ServiceSpec& spec) {
  constexpr int kMaxReferences = 1000;
  const pb::ContainerSpec& container = spec.task().container();
  auto count = std::ssize(model::MountsOf(container)) + container.secrets_size() +
               container.configs_size() + container.capability_add_size() +
               spec.task().resource_references_size();
  for (const pb::NetworkAttachmentConfig* attachment : AttachmentsOf(spec)) {
    count += 1 + attachment->aliases_size();
  }
  if (count <= kMaxReferences) return Status::Ok();
  return {Code::kInvalidArgument,
          "service " + spec.annotations().name() + " has " + std::to_string(count) +
              " mounts, secrets, configs, added capabilities, networks and aliases, and the limit "
              "for a deployer is 1000\nhint: split the service, or let an administrator deploy it"};
}

Status CheckReach(Lookups& lookups, const pb::ServiceSpec& spec, const pb::ServiceSpec* stored) {
  if (stored == nullptr || ChangesOnlyChangeable(lookups, spec, *stored)) {
    return CheckPrivilegesAndForeignUses(lookups, spec, stored);
  }
  const Status anew = CheckPrivilegesAndForeignUses(lookups, spec, nullptr);
  if (anew.ok() || !CheckPrivilegesAndForeignUses(lookups, spec, stored).ok()) return anew;
  return anew.WithContext(
      "an administrator has given this service extra privileges, so a deployer can change only its "
      "replicas, limits, plain labels that no template can read, and its settings for updates and "
      "restarts; ask an administrator for other changes");
}

Status CheckUsersOfImage(Lookups& lookups, const std::string& image) {
  SWARM_ASSIGN_OR_RETURN(const registry::Reference tag, registry::ParseReference(image));
  SWARM_ASSIGN_OR_RETURN(const auto services, lookups.from.view->Find<pb::Service>(By::All()));
  for (const auto& service : services) {
    // Check the previous spec too, because a failed update brings it back without a check.
    for (const pb::ServiceSpec* spec : {&service->spec(), &service->previous_spec()}) {
      if (!RunsTag(*spec, tag)) continue;
      // Check as if the deployer gave the service another image.
      pb::ServiceSpec before = *spec;
      before.mutable_task()->mutable_container()->clear_image();
      SWARM_RETURN_IF_ERROR(CheckReach(lookups, *spec, &before)
                                .WithContext("a deployer cannot replace the image " + image));
    }
  }
  return Status::Ok();
}

Status CheckImageOwner(const Lookups& lookups, const pb::ServiceSpec& spec,
                       const pb::ServiceSpec* stored) {
  const std::string& image = spec.task().container().image();
  const bool had = stored != nullptr && stored->task().container().image() == image;
  if (had || !lookups.names.OthersCanLoad(image, model::StackOf(spec))) return Status::Ok();
  return {Code::kPermissionDenied,
          "service " + spec.annotations().name() + ": the name of the image " + image +
              " belongs to another stack, whose deployer can replace it\nhint: load it under a "
              "name of your stack; if that stack owns it already, you can also use its digest"};
}

void LeaveOutShortAlias(Lookups& lookups, pb::ServiceSpec* spec, const pb::ServiceSpec* stored) {
  const std::string& name = spec->annotations().name();
  const std::string& stack = model::StackOf(*spec);
  if (!BeginsWithStack(name, stack, "_") || !CheckSize(*spec).ok()) return;
  const std::string key = name.substr(stack.size() + 1);
  for (int i = 0; i < spec->task().networks_size(); ++i) {
    pb::NetworkAttachmentConfig& attachment = *spec->mutable_task()->mutable_networks(i);
    const auto network = lookups.Find<pb::Network>(attachment.target());
    if (!network || HasAlias(stored, network->id(), key)) continue;
    // An alias that was left out stays out even once the name is free. Otherwise the removal of
    // another stack would restart this service.
    const auto same = [&network](const auto* one) { return one->target() == network->id(); };
    const bool was_left_out = stored != nullptr &&
                              !lookups.from.Owns(network->spec().annotations()) &&
                              std::ranges::any_of(AttachmentsOf(*stored), same);
    if (!was_left_out && !TakesTraffic(lookups, *spec, *network, key)) continue;
    auto& aliases = *attachment.mutable_aliases();
    aliases.erase(std::remove(aliases.begin(), aliases.end(), key), aliases.end());
  }
}

Status CheckAliases(Lookups& lookups, const pb::ServiceSpec& spec, const pb::ServiceSpec* stored) {
  for (const pb::NetworkAttachmentConfig* attachment : AttachmentsOf(spec)) {
    const auto network = lookups.Find<pb::Network>(attachment->target());
    if (!network) continue;
    std::vector<std::string> aliases(attachment->aliases().begin(), attachment->aliases().end());
    // Treat the hostname as an alias, because Docker Engines also resolve it.
    const std::string& hostname = spec.task().container().hostname();
    if (!hostname.empty() && !IsHostNetwork(*network)) aliases.push_back(hostname);
    for (const std::string& alias : aliases) {
      if (HasAlias(stored, network->id(), alias)) continue;
      if (!TakesTraffic(lookups, spec, *network, alias)) continue;
      return {Code::kPermissionDenied,
              "service " + spec.annotations().name() + " may not have the name " + alias +
                  " on the network " + network->spec().annotations().name() +
                  ", because it could get the traffic of other stacks\nhint: give it an alias or a "
                  "hostname that only your stack uses, without dots "
                  "or templates"};
    }
  }
  return Status::Ok();
}

Status CheckContainerName(const Lookups& lookups, const pb::ServiceSpec& spec,
                          const pb::ServiceSpec* stored) {
  constexpr std::size_t kShortIdLength = 12;
  const std::string name(model::Of(spec).Value(option::kContainerName));
  if (name.empty() ||
      (stored != nullptr && model::Of(*stored).Value(option::kContainerName) == name))
    return Status::Ok();
  // An engine prefers a name to the beginning of an ID.
  const bool is_like_id = name.size() >= kShortIdLength &&
                          name.find_first_not_of("0123456789abcdef") == std::string::npos;
  // Compose's names have the form STACK-SERVICE-NUMBER.
  const bool is_numbered =
      name.find_first_not_of("0123456789", name.rfind('-') + 1) == std::string::npos;
  // An engine drops a leading slash from a name.
  if (!is_like_id && !name.contains('/') && !lookups.names.OthersHaveContainerName(name) &&
      lookups.names.ReservingStackOf(name, model::StackOf(spec), is_numbered ? "_-" : "_").empty())
    return Status::Ok();
  return {Code::kPermissionDenied, "service " + spec.annotations().name() +
                                       " may not have the container_name " + name +
                                       ", because that could name a container of another "
                                       "stack\nhint: remove it, or begin it with " +
                                       model::StackOf(spec) + "_"};
}

}  // namespace swarm::access
