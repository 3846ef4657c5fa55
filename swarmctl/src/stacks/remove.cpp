#include "stacks/remove.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/removal_order.h"
#include "manager/adapter.h"
#include "manager/payloads.h"
#include "manager/releases.h"
#include "model/service.h"
#include "output/words.h"
#include "service/payload_version.h"
#include "stacks/cluster_state.h"
#include "stacks/mount_locations.h"
#include "storage/local_volumes.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "wait/failure_cause.h"
#include "wait/observer.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

using ServiceList = std::vector<pb::Service>;

constexpr std::string_view kStillInUse = "Resource is still in use";

// Sends a removal, and prints its outcome. Returns an error only if no manager answered or the user
// interrupts, so that the caller continues with the other objects after any other failure.
Status RemoveObject(Invocation& run, const StackParts& parts, std::string_view kind,
                    const std::string& name, const std::function<Status()>& remove) {
  if (parts.on_object) parts.on_object(kind, name, "Removing");
  Status status = run.flags.Bool("dry-run") ? Status::Ok() : remove();
  if (IsUnanswered(status) || status.code() == Code::kCancelled) return status;
  if (!status.ok() && status.code() != Code::kNotFound) {
    run.Complain(std::move(status));
  } else if (parts.on_object) {
    parts.on_object(kind, name, "Removed");
  } else {
    run.out += absl::StrCat(ToLower(kind), " ", Escaped(name), " removed\n");
    run.Flush();
  }
  return Status::Ok();
}

void ReportInUse(const StackParts& parts, std::string_view kind, const std::string& name) {
  parts.on_object(kind, name, "Removing");
  parts.on_object(kind, name, kStillInUse);
}

Status SendRemoveService(Client& client, const pb::Service& service) {
  pb::RemoveServiceRequest request;
  request.set_service_id(service.id());
  const Status status = client.Call(pb::Control::kRemoveService, request).status();
  return status.code() == Code::kNotFound ? Status::Ok() : status;
}

// Removes the stack's secrets or configs, and returns how many the stack had.
template <class Kind>
Result<int> RemovePayloads(Invocation& run, const StackParts& parts) {
  SWARM_ASSIGN_OR_RETURN(const auto all, Kind::List(run.client));
  // The files cannot create an updated value again, so it is data. Its replaced versions stay too,
  // because they make a deployment refuse the former values.
  std::set<std::string> updated;
  for (const auto& object : all) {
    if (!parts.named_volumes && model::StackOf(object) == parts.stack &&
        services::IsReplaced(object))
      updated.insert(services::NameInStack(object));
  }
  for (const std::string& name : updated) {
    run.err += absl::StrCat("Note: ", Kind::kWord, " ", Escaped(name), " stays, because `swarmctl ",
                            Kind::kWord, " update` gave it its value\n");
  }
  int count = static_cast<int>(updated.size());
  for (const auto& object : all) {
    if (model::StackOf(object) != parts.stack || updated.contains(services::NameInStack(object)))
      continue;
    const pb::Annotations& annotations = object.spec().annotations();
    if (parts.declared_payloads && !option::kProjectFile.In(annotations) &&
        !parts.declared_payloads->contains(
            absl::StrCat(Kind::kWord, " ", services::NameInStack(annotations))))
      continue;
    ++count;
    SWARM_RETURN_IF_ERROR(RemoveObject(run, parts, Kind::kWord, NameOf(object),
                                       [&] { return Kind::Remove(run.client, object.id()); }));
  }
  return count;
}

bool UsesNetwork(const pb::Service& service, const pb::Network& network) {
  return std::ranges::contains(service.spec().task().networks(), network.id(),
                               &pb::NetworkAttachmentConfig::target);
}

Status CheckNoServiceUses(Client& client, const pb::Network& network) {
  SWARM_ASSIGN_OR_RETURN(const auto all, AllServices(client));
  std::vector<std::string> users;
  for (const pb::Service& service : all.services()) {
    if (UsesNetwork(service, network)) users.push_back(NameOf(service));
  }
  if (users.empty()) return Status::Ok();
  return {
      Code::kFailedPrecondition,
      Escaped(absl::StrCat("network ", NameOf(network), " is in use by service ", Join(users, ", "),
                           "; remove or disconnect the service, and remove the stack again"))};
}

Status RemoveStackNetwork(Invocation& run, const pb::Network& network) {
  // The tasks of removed services leave the network soon. These attempts take 30 seconds.
  constexpr int kMostAttempts = 150;
  constexpr int kAttemptsBeforeWaitingMessage = 5;
  pb::RemoveNetworkRequest request;
  request.set_network_id(network.id());
  for (int attempt = 1;; ++attempt) {
    Status status = run.client.Call(pb::Control::kRemoveNetwork, request).status();
    if (status.code() != Code::kFailedPrecondition) return status;
    if (attempt == 1) SWARM_RETURN_IF_ERROR(CheckNoServiceUses(run.client, network));
    if (attempt == kAttemptsBeforeWaitingMessage) {
      run.err += Escaped("network " + NameOf(network)) + ": waiting for tasks to leave it\n";
      run.Flush();
    }
    if (attempt < kMostAttempts && run.environment.pause(kPollInterval)) continue;
    return {status.code(),
            absl::StrCat(
                absl::StrReplaceAll(status.message(), {{network.id(), Escaped(NameOf(network))}}),
                "; stop that task or container, and remove the stack again")};
  }
}

// Lists the stack's volumes and folders. Call it while the services still exist, so that the leader
// learns of their newest folders.
Result<std::vector<LocalVolume>> DataOfStack(Invocation& run, const StackParts& parts) {
  ListLocalVolumesRequest request;
  request.set_refresh(!parts.services.empty());
  std::vector<LocalVolume> out;
  const auto listed = ListLocalVolumes(run.client, request);
  if (!listed.ok() && parts.anonymous_volumes) return listed.status();
  // Without --volumes, the list is only for a note to the user, so ignore the error.
  if (!listed.ok()) return out;
  for (const LocalVolume& copy : listed->volumes()) {
    if (copy.stack() == parts.stack) out.push_back(copy);
  }
  return out;
}

// Returns the ID of the node that has the bind mount's source, or "" if no single node is known to
// have it.
std::string NodeOfBind(Client& client, const pb::Service& service, const std::string& source) {
  for (const auto& [path, location] : LabelledLocations(service.spec())) {
    if (location.source == source) return location.node_id;
  }
  const auto nodes = LastNodesOf(client, service);
  return nodes.ok() && nodes->size() == 1 ? *nodes->begin() : "";
}

// Returns the folders with written data that are not among `recorded`, the data that the leader
// knows.
std::vector<LocalVolume> UnrecordedBinds(Client& client, const ServiceList& own,
                                         const std::vector<LocalVolume>& recorded) {
  std::set<std::pair<std::string, std::string>> binds;  // the source, and the node's ID
  for (const pb::Service& service : own) {
    for (const model::Mount& mount : model::Of(service).Mounts()) {
      if (mount.Is(model::Mount::Kind::kFolder) && mount.WritesData())
        binds.emplace(mount.source(), NodeOfBind(client, service, mount.spec().source()));
    }
  }
  for (const LocalVolume& copy : recorded) {
    binds.erase({copy.volume().name(), copy.node_id()});
    binds.erase({copy.volume().name(), ""});
  }
  std::vector<LocalVolume> out;
  for (const auto& [source, node_id] : binds) {
    LocalVolume& copy = out.emplace_back();
    copy.mutable_volume()->set_name(source);
    if (!node_id.empty()) copy.set_hostname(client.NodeName(node_id));
  }
  return out;
}

Status BeginRemoval(Invocation& run, const StackParts& parts, const pb::Service& service) {
  if (!parts.on_service) return RemoveService(run, service);
  if (const Status status = ApplyStopTimeout(run, service); status.code() != Code::kNotFound)
    SWARM_RETURN_IF_ERROR(status);
  parts.on_service(service, "Stopping");
  return run.flags.Bool("dry-run") ? Status::Ok() : SendRemoveService(run.client, service);
}

Status EndRemoval(Invocation& run, const StackParts& parts, const pb::Service& service,
                  SteadyTime removed_at) {
  if (!run.flags.Bool("dry-run"))
    SWARM_RETURN_IF_ERROR(AwaitTasksOfRemoved(run, service, removed_at));
  if (!parts.on_service) return Status::Ok();
  for (const char* word : {"Stopped", "Removing", "Removed"}) parts.on_service(service, word);
  return Status::Ok();
}

Status RemoveDependantsFirst(Invocation& run, const StackParts& parts) {
  SWARM_ASSIGN_OR_RETURN(const Dependencies recorded,
                         RecordedDependencies(run.client, parts.stack));
  base::ServiceDependencies needs;
  for (const auto& [name, direct] : recorded) {
    for (const Dependency& needed : direct) needs[name].push_back(needed.name);
  }
  std::vector<const pb::Service*> left;
  left.reserve(parts.services.size());
  for (const pb::Service& service : parts.services) left.push_back(&service);
  // The services whose tasks no other removal waits for.
  std::vector<std::pair<const pb::Service*, SteadyTime>> awaited_last;
  while (!left.empty()) {
    std::set<std::string> present;
    for (const pb::Service* service : left) present.insert(NameOf(*service));
    const std::set<std::string> needed = base::ServicesStillNeeded(present, needs);
    const auto is_needed = [&](const pb::Service* one) { return needed.contains(NameOf(*one)); };
    const SteadyTime now = run.environment.steady();
    const auto free = std::ranges::stable_partition(left, is_needed);
    const bool is_last_round = free.size() == left.size();
    for (const pb::Service* service : free)
      SWARM_RETURN_IF_ERROR(BeginRemoval(run, parts, *service));
    for (const pb::Service* service : free) {
      if (is_last_round || needs[NameOf(*service)].empty()) {
        awaited_last.emplace_back(service, now);
      } else {
        SWARM_RETURN_IF_ERROR(EndRemoval(run, parts, *service, now));
      }
    }
    left.erase(free.begin(), free.end());
  }
  // Only Compose's commands promise that the tasks have ended.
  if (!parts.on_service) return Status::Ok();
  for (const auto& [service, since] : awaited_last)
    SWARM_RETURN_IF_ERROR(EndRemoval(run, parts, *service, since));
  return Status::Ok();
}

// Returns the named volumes that the stack's services mount and that nothing marks as external.
// Only a mount tells whether a volume is external, because the volume's own label may be older than
// that declaration. One such mount protects the volume: a leftover service or a rollback can bring
// an older declaration back.
Result<std::set<std::string>> DeclaredVolumes(Invocation& run, const StackParts& parts) {
  const std::string& stack = parts.stack;
  std::set<std::string> external = parts.external_volumes;
  const auto collect = [&stack](const pb::ServiceSpec& spec, bool labelled,
                                std::set<std::string>* names) {
    for (const model::Mount& mount : model::Of(spec).Mounts()) {
      const std::string* owner = mount.declaring_stack();
      if (!mount.source().empty() && labelled == (owner != nullptr && *owner == stack))
        names->insert(mount.source());
    }
  };
  std::set<std::string> declared = parts.declared_volumes;
  for (const pb::Service& service : parts.services) {
    collect(service.spec(), true, &declared);
    collect(service.spec(), false, &external);
  }
  if (const auto& deletable = parts.deletable_volumes)
    std::erase_if(declared, [&](const std::string& name) { return !deletable->contains(name); });
  if (declared.empty()) return declared;
  if (const auto releases = ListReleases(run.client, stack); releases.ok()) {
    for (const auto& release : *releases) {
      for (const auto& [name, service] : release.services())
        collect(service.spec(), false, &external);
    }
  } else if (!IsLacking(releases.status())) {
    // An unread release might declare a volume as external, so give up.
    return releases.status();
  }
  for (const std::string& name : external) {
    if (declared.erase(name) == 0) continue;
    run.Warn(absl::StrCat("volume ", name,
                          " is not deleted, because a service, an earlier release or the Compose "
                          "file uses it as an external volume; `swarmctl volume rm ",
                          name, ConnectionFlags(run.flags), "` deletes it"));
  }
  return declared;
}

bool IsRemoved(const StackParts& parts, const std::string& service) {
  return std::ranges::contains(parts.services, service,
                               [](const pb::Service& one) { return NameOf(one); });
}

// Moves the volumes that --volumes deletes out of `data`, and returns their names.
Result<std::set<std::string>> TakeOwnVolumes(Invocation& run, const StackParts& parts,
                                             std::vector<LocalVolume>* data) {
  std::set<std::string> declared;
  if (parts.named_volumes) {
    SWARM_ASSIGN_OR_RETURN(declared, DeclaredVolumes(run, parts));
  }
  const auto is_of_removed = [&parts](const LocalVolume::Claim& claim) {
    return IsRemoved(parts, claim.service()) ||
           (parts.earlier_services && parts.earlier_services->contains(claim.service()));
  };
  std::set<std::string> names;
  for (const LocalVolume& copy : *data) {
    const NodeVolume& volume = copy.volume();
    if (volume.kind() == NodeVolume::FOLDER) continue;
    const bool is_of_removed_slot =
        std::ranges::contains(parts.services, volume.slot().service_id(), &pb::Service::id);
    const bool is_anonymous = volume.kind() == NodeVolume::SLOT && parts.anonymous_volumes &&
                              (!parts.earlier_services || is_of_removed_slot ||
                               std::ranges::any_of(copy.claims(), is_of_removed));
    if (is_anonymous || declared.contains(volume.name())) names.insert(volume.name());
  }
  std::erase_if(*data,
                [&](const LocalVolume& copy) { return names.contains(copy.volume().name()); });
  return names;
}

Status DeleteCopy(Invocation& run, const LocalVolume& copy) {
  const std::string& name = copy.volume().name();
  swarmd::v1::LocalVolumeRequest request;
  request.set_name(name);
  request.set_node_id(copy.node_id());
  Status status(Code::kFailedPrecondition,
                Escaped(absl::StrCat("volume ", name, " was not deleted, because service ",
                                     Join(copy.services(), ", "), " mounts it")));
  if (copy.services().empty())
    status = run.client.Call(swarmd::v1::LocalVolumes::kRemoveLocalVolume, request).status();
  if (status.ok()) return status;
  // A second `stack rm --volumes` would find no services and so no volumes. So the hint names a
  // command for each remaining volume.
  return status.WithMessage(absl::StrCat(Split(status.message(), '\n').front(),
                                         "\nhint: when that is resolved, run `swarmctl volume rm ",
                                         Escaped(name), " --node ", copy.node_id(),
                                         ConnectionFlags(run.flags), "`"));
}

// Waits until the tasks of the removed services have stopped, and deletes the volumes.
Status DeleteVolumes(Invocation& run, const StackParts& parts, const std::set<std::string>& names) {
  Duration longest_stop = model::StopTimeoutOf(pb::TaskSpec());
  for (const pb::Service& service : parts.services)
    longest_stop = std::max(longest_stop, model::StopTimeoutOf(service.spec().task()));
  const SteadyTime deadline = run.environment.steady() + longest_stop;
  const auto is_stopping = [](const LocalVolume& copy) {
    return copy.services().empty() && !copy.tasks().empty();
  };
  std::vector<LocalVolume> copies;
  do {
    SWARM_ASSIGN_OR_RETURN(const auto listed, ListLocalVolumes(run.client, {}));
    copies.clear();
    for (const LocalVolume& copy : listed.volumes()) {
      if (copy.stack() == parts.stack && names.contains(copy.volume().name()))
        copies.push_back(copy);
    }
    if (std::ranges::none_of(copies, is_stopping)) break;
    if (!run.environment.pause(kPollInterval))
      return {Code::kCancelled, "interrupted before the volumes were deleted"};
  } while (run.environment.steady() < deadline);
  const auto stays = [&parts](const std::string& service) { return !IsRemoved(parts, service); };
  for (const LocalVolume& copy : copies) {
    const std::string& name = copy.volume().name();
    if (parts.on_object && std::ranges::any_of(copy.services(), stays)) {
      ReportInUse(parts, "Volume", name);
      continue;
    }
    SWARM_RETURN_IF_ERROR(
        RemoveObject(run, parts, "Volume", name, [&] { return DeleteCopy(run, copy); }));
  }
  return Status::Ok();
}

// Returns how many networks the stack had. `staying` are the services that are not removed.
Result<int> RemoveNetworks(Invocation& run, const StackParts& parts, const ServiceList& staying) {
  SWARM_ASSIGN_OR_RETURN(const auto networks,
                         run.client.Call(pb::Control::kListNetworks, pb::ListNetworksRequest()));
  int count = 0;
  for (const pb::Network& network : networks.networks()) {
    if (model::StackOf(network) != parts.stack) continue;
    ++count;
    const auto uses_it = [&network](const pb::Service& one) { return UsesNetwork(one, network); };
    if (std::ranges::any_of(staying, uses_it)) {
      ReportInUse(parts, "Network", NameOf(network));
      continue;
    }
    SWARM_RETURN_IF_ERROR(RemoveObject(run, parts, "Network", NameOf(network),
                                       [&] { return RemoveStackNetwork(run, network); }));
  }
  return count;
}

Result<int> RemoveSecretsAndConfigs(Invocation& run, const StackParts& parts) {
  SWARM_ASSIGN_OR_RETURN(const int secrets, RemovePayloads<Secrets>(run, parts));
  SWARM_ASSIGN_OR_RETURN(const int configs, RemovePayloads<Configs>(run, parts));
  return secrets + configs;
}

void NameDataOfRemovedStack(Invocation& run, const StackParts& parts, std::vector<LocalVolume> data,
                            const std::vector<LocalVolume>& unrecorded) {
  for (LocalVolume& copy : data) copy.clear_services();
  std::vector<LocalVolume> unnamed = data;
  std::erase_if(data,
                [](const LocalVolume& copy) { return copy.volume().kind() == NodeVolume::SLOT; });
  std::erase_if(unnamed, [](const LocalVolume& copy) {
    const NodeVolume& volume = copy.volume();
    return volume.kind() != NodeVolume::SLOT || copy.has_expires_at() ||
           (volume.has_probe() && !volume.probe().has_files());
  });
  NameDataLeft(run, "The data of stack " + parts.stack + " stays:", data);
  if (parts.named_volumes && parts.services.empty() && !data.empty())
    run.Warn(
        "--volumes deletes only volumes that the stack's services mount, and it has no services. "
        "Delete the others with `swarmctl volume rm NAME`");
  NameDataLeft(run,
               "Its anonymous volumes are retained for seven days. `swarmctl volume copy OLD "
               "NEW` recovers a volume:",
               unnamed);
  NameDataLeft(run,
               "These paths stay, but the cluster has no record of them. To use their data again, "
               "deploy from the same folder on the same node:",
               unrecorded);
}

}  // namespace

Status AwaitTasksOfRemoved(Invocation& run, const pb::Service& service, SteadyTime removed_at) {
  Pacer pacer(run);
  pacer.Describe(NameOf(service),
                 "it is removed and stopping; run the command again to remove the rest");
  Observer observer(run.client, run.environment.steady, service.id(), true);
  for (;;) {
    SWARM_ASSIGN_OR_RETURN(const Observation* seen, observer.Look());
    std::optional<Duration> limit;
    for (const TaskPtr& task : seen->tasks) {
      if (task->status.state >= pb::ASSIGNED && task->status.state <= pb::RUNNING &&
          !seen->IsOnDownNode(*task))
        limit = std::max(limit.value_or(Duration::zero()), model::StopTimeoutOf(*task->spec));
    }
    if (!limit) return Status::Ok();
    if (run.environment.steady() - removed_at > *limit) {
      run.Warn("service " + NameOf(service) + " has not stopped in time; the removal goes on");
      return Status::Ok();
    }
    SWARM_RETURN_IF_ERROR(pacer.Rest(observer.listens() ? kListenInterval : kPollInterval, {}));
  }
}

Status RemoveService(Invocation& run, const pb::Service& service) {
  SWARM_RETURN_IF_ERROR(SendRemoveService(run.client, service));
  run.out += "service " + Escaped(NameOf(service)) + " removed\n";
  run.Flush();
  return Status::Ok();
}

Status RemoveStack(Invocation& run, const std::string& name,
                   const std::set<std::string>& external) {
  SWARM_ASSIGN_OR_RETURN(const auto own, ServicesOf(run.client, name));
  const StackParts parts{.stack = name,
                         .services = {own.services().begin(), own.services().end()},
                         .anonymous_volumes = run.flags.Bool("volumes"),
                         .named_volumes = run.flags.Bool("volumes"),
                         .external_volumes = external,
                         .earlier_services = std::nullopt};
  SWARM_ASSIGN_OR_RETURN(std::vector<LocalVolume> data, DataOfStack(run, parts));
  SWARM_ASSIGN_OR_RETURN(const auto to_delete, TakeOwnVolumes(run, parts, &data));
  const std::vector<LocalVolume> unrecorded = UnrecordedBinds(run.client, parts.services, data);
  SWARM_RETURN_IF_ERROR(RemoveDependantsFirst(run, parts));
  // A release that was in progress may have created more services before the first removal.
  SWARM_ASSIGN_OR_RETURN(const auto later, ServicesOf(run.client, name));
  for (const pb::Service& service : later.services()) {
    if (!std::ranges::contains(parts.services, service.id(), &pb::Service::id))
      SWARM_RETURN_IF_ERROR(RemoveService(run, service));
  }
  if (!to_delete.empty()) SWARM_RETURN_IF_ERROR(DeleteVolumes(run, parts, to_delete));
  SWARM_ASSIGN_OR_RETURN(const int payloads, RemoveSecretsAndConfigs(run, parts));
  SWARM_ASSIGN_OR_RETURN(const int networks, RemoveNetworks(run, parts, {}));
  NameDataOfRemovedStack(run, parts, std::move(data), unrecorded);
  if (parts.services.empty() && to_delete.empty() && payloads + networks == 0)
    run.Warn("nothing belongs to a stack named " + name);
  return Status::Ok();
}

Result<bool> RemoveStackParts(Invocation& run, const StackParts& parts) {
  SWARM_ASSIGN_OR_RETURN(const auto all, AllServices(run.client));
  ServiceList staying;
  for (const pb::Service& service : all.services()) {
    if (!IsRemoved(parts, NameOf(service))) staying.push_back(service);
  }
  const bool is_whole_stack = std::ranges::none_of(
      staying, [&parts](const pb::Service& one) { return model::StackOf(one) == parts.stack; });
  std::set<std::string> to_delete;
  if (parts.anonymous_volumes) {
    SWARM_ASSIGN_OR_RETURN(std::vector<LocalVolume> data, DataOfStack(run, parts));
    SWARM_ASSIGN_OR_RETURN(to_delete, TakeOwnVolumes(run, parts, &data));
  }
  SWARM_RETURN_IF_ERROR(RemoveDependantsFirst(run, parts));
  if (!to_delete.empty()) SWARM_RETURN_IF_ERROR(DeleteVolumes(run, parts, to_delete));
  const bool has_found = !parts.services.empty() || !to_delete.empty();
  if (!parts.shared_objects) return has_found;
  // The remaining services may need any of these for a rollback.
  if (is_whole_stack) SWARM_RETURN_IF_ERROR(RemoveSecretsAndConfigs(run, parts).status());
  SWARM_ASSIGN_OR_RETURN(const int networks, RemoveNetworks(run, parts, staying));
  return has_found || networks > 0;
}

}  // namespace swarm::ctl
