#include "stacks/remove.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "base/removal_order.h"
#include "manager/adapter.h"
#include "manager/payloads.h"
#include "manager/releases.h"
#include "model/service.h"
#include "output/words.h"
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

// Prints the outcome of one removal. Returns an error only if no manager answered, so that the
// caller continues with the other objects after any other failure.
Status ReportRemoval(Invocation& run, const char* kind, const std::string& name, Status status) {
  if (IsUnanswered(status)) return status;
  if (status.ok() || status.code() == Code::kNotFound) {
    run.out += absl::StrCat(kind, " ", Escaped(name), " removed\n");
    run.Flush();
  } else {
    run.Complain(std::move(status));
  }
  return Status::Ok();
}

Status SendRemoveService(Client& client, const pb::Service& service) {
  pb::RemoveServiceRequest request;
  request.set_service_id(service.id());
  return client.Call(pb::Control::kRemoveService, request).status();
}

// Removes the stack's secrets or configs, and returns how many the stack had.
template <class Kind>
Result<int> RemovePayloads(Invocation& run, const std::string& stack) {
  SWARM_ASSIGN_OR_RETURN(const auto all, Kind::List(run.client));
  int count = 0;
  for (const auto& object : all) {
    if (model::StackOf(object) != stack) continue;
    ++count;
    SWARM_RETURN_IF_ERROR(
        ReportRemoval(run, Kind::kWord, NameOf(object), Kind::Remove(run.client, object.id())));
  }
  return count;
}

Status CheckNoServiceUses(Client& client, const pb::Network& network) {
  SWARM_ASSIGN_OR_RETURN(const auto all, AllServices(client));
  std::vector<std::string> users;
  for (const pb::Service& service : all.services()) {
    for (const auto& use : service.spec().task().networks()) {
      if (use.target() == network.id()) users.push_back(NameOf(service));
    }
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
Result<std::vector<LocalVolume>> DataOfStack(Invocation& run, const std::string& stack,
                                             const pb::ListServicesResponse& own) {
  ListLocalVolumesRequest request;
  request.set_refresh(!own.services().empty());
  std::vector<LocalVolume> out;
  const auto listed = ListLocalVolumes(run.client, request);
  if (!listed.ok() && run.flags.Bool("volumes")) return listed.status();
  // Without --volumes, the list is only for a note to the user, so ignore the error.
  if (!listed.ok()) return out;
  for (const LocalVolume& copy : listed->volumes()) {
    if (copy.stack() == stack) out.emplace_back(copy).clear_services();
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
std::vector<LocalVolume> UnrecordedBinds(Client& client, const pb::ListServicesResponse& own,
                                         const std::vector<LocalVolume>& recorded) {
  std::set<std::pair<std::string, std::string>> binds;  // the source, and the node's ID
  for (const pb::Service& service : own.services()) {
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

// Waits for the tasks of removed services, but not for a node that does not stop them in time.
Status AwaitTasks(Invocation& run, const std::vector<const pb::Service*>& removed) {
  const SteadyTime began = run.environment.steady();
  Pacer pacer(run);
  for (const pb::Service* service : removed) {
    pacer.Describe(NameOf(*service),
                   "it is stopping, and the services that it depends on are still running");
    Observer observer(run.client, run.environment.steady, service->id(), true);
    for (;;) {
      SWARM_ASSIGN_OR_RETURN(const Observation* seen, observer.Look());
      const auto lives = [seen](const TaskPtr& task) {
        return task->status.state <= pb::RUNNING && !task->node_id.empty() &&
               !seen->IsOnDownNode(*task);
      };
      if (std::ranges::none_of(seen->tasks, lives)) break;
      if (run.environment.steady() - began > model::StopTimeoutOf(service->spec().task())) {
        run.Warn("service " + NameOf(*service) +
                 " has not stopped in time; the services that it depends on are removed anyway");
        break;
      }
      SWARM_RETURN_IF_ERROR(pacer.Rest(kPollInterval, {}));
    }
  }
  return Status::Ok();
}

Status RemoveDependantsFirst(Invocation& run, const std::string& stack,
                             const pb::ListServicesResponse& own) {
  base::ServiceDependencies needs;
  const auto releases = ListReleases(run.client, stack);
  if (IsUnanswered(releases.status())) return releases.status();
  if (releases.ok()) {
    // Read all releases of the stack: if a rollback has brought a service back, only an earlier
    // release has its dependencies.
    for (const auto& release : *releases) {
      for (const auto& [name, direct] : release.migration_needs())
        needs[name].assign(direct.names().begin(), direct.names().end());
    }
  }
  std::vector<const pb::Service*> left;
  for (const pb::Service& service : own.services()) left.push_back(&service);
  while (!left.empty()) {
    std::set<std::string> present;
    for (const pb::Service* service : left) present.insert(NameOf(*service));
    const std::set<std::string> needed = base::ServicesStillNeeded(present, needs);
    const auto is_needed = [&](const pb::Service* one) { return needed.contains(NameOf(*one)); };
    std::vector<const pb::Service*> dependants;
    for (const pb::Service* service : left) {
      if (is_needed(service)) continue;
      SWARM_RETURN_IF_ERROR(RemoveService(run, *service));
      if (!needs[NameOf(*service)].empty()) dependants.push_back(service);
    }
    std::erase_if(left, std::not_fn(is_needed));
    if (!left.empty()) SWARM_RETURN_IF_ERROR(AwaitTasks(run, dependants));
  }
  return Status::Ok();
}

// Returns the named volumes that the stack's services mount and that nothing marks as external.
// Only a mount tells whether a volume is external, because the volume's own label may be older than
// that declaration. One such mount protects the volume: a leftover service or a rollback can bring
// an older declaration back.
Result<std::set<std::string>> DeclaredVolumes(Invocation& run, const std::string& stack,
                                              const pb::ListServicesResponse& own,
                                              std::set<std::string> external) {
  const auto collect = [&stack](const pb::ServiceSpec& spec, bool labelled,
                                std::set<std::string>* names) {
    for (const model::Mount& mount : model::Of(spec).Mounts()) {
      const std::string* owner = mount.declaring_stack();
      if (!mount.source().empty() && labelled == (owner != nullptr && *owner == stack))
        names->insert(mount.source());
    }
  };
  std::set<std::string> declared;
  for (const pb::Service& service : own.services()) {
    collect(service.spec(), true, &declared);
    collect(service.spec(), false, &external);
  }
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

// Moves the volumes that --volumes deletes out of `data`, and returns their names.
std::set<std::string> TakeOwnVolumes(const std::set<std::string>& declared,
                                     std::vector<LocalVolume>* data) {
  std::set<std::string> names;
  for (const LocalVolume& copy : *data) {
    const NodeVolume& volume = copy.volume();
    if (volume.kind() == NodeVolume::FOLDER) continue;
    if (volume.kind() == NodeVolume::SLOT || declared.contains(volume.name()))
      names.insert(volume.name());
  }
  std::erase_if(*data,
                [&](const LocalVolume& copy) { return names.contains(copy.volume().name()); });
  return names;
}

// Waits until the tasks of the removed services have stopped, and deletes the volumes.
Status DeleteVolumes(Invocation& run, const std::string& stack, const pb::ListServicesResponse& own,
                     const std::set<std::string>& names) {
  Duration longest_stop = model::StopTimeoutOf(pb::TaskSpec());
  for (const pb::Service& service : own.services())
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
      if (copy.stack() == stack && names.contains(copy.volume().name())) copies.push_back(copy);
    }
    if (std::ranges::none_of(copies, is_stopping)) break;
    if (!run.environment.pause(kPollInterval))
      return {Code::kCancelled, "interrupted before the volumes were deleted"};
  } while (run.environment.steady() < deadline);
  for (const LocalVolume& copy : copies) {
    const std::string& name = copy.volume().name();
    swarmd::v1::LocalVolumeRequest request;
    request.set_name(name);
    request.set_node_id(copy.node_id());
    Status status(Code::kFailedPrecondition,
                  Escaped(absl::StrCat("volume ", name, " was not deleted, because service ",
                                       Join(copy.services(), ", "), " mounts it")));
    if (copy.services().empty()) {
      status = run.client.Call(swarmd::v1::LocalVolumes::kRemoveLocalVolume, request).status();
    }
    // A second `stack rm --volumes` would find no services and so no volumes. So the hint names a
    // command for each remaining volume.
    if (!status.ok()) {
      status = status.WithMessage(
          absl::StrCat(Split(status.message(), '\n').front(),
                       "\nhint: when that is resolved, run `swarmctl volume rm ", Escaped(name),
                       " --node ", copy.node_id(), ConnectionFlags(run.flags), "`"));
    }
    SWARM_RETURN_IF_ERROR(ReportRemoval(run, "volume", name, std::move(status)));
  }
  return Status::Ok();
}

}  // namespace

Status RemoveService(Invocation& run, const pb::Service& service) {
  Status status = SendRemoveService(run.client, service);
  if (!status.ok() && status.code() != Code::kNotFound) return status;
  return ReportRemoval(run, "service", NameOf(service), Status::Ok());
}

Status RemoveStack(Invocation& run, const std::string& name,
                   const std::set<std::string>& external) {
  SWARM_ASSIGN_OR_RETURN(const auto own, ServicesOf(run.client, name));
  SWARM_ASSIGN_OR_RETURN(std::vector<LocalVolume> data, DataOfStack(run, name, own));
  std::set<std::string> to_delete;
  if (run.flags.Bool("volumes")) {
    SWARM_ASSIGN_OR_RETURN(const auto declared, DeclaredVolumes(run, name, own, external));
    to_delete = TakeOwnVolumes(declared, &data);
  }
  std::vector<LocalVolume> unnamed = data;
  std::erase_if(data,
                [](const LocalVolume& copy) { return copy.volume().kind() == NodeVolume::SLOT; });
  std::erase_if(unnamed, [](const LocalVolume& copy) {
    const NodeVolume& volume = copy.volume();
    return volume.kind() != NodeVolume::SLOT || copy.has_expires_at() ||
           (volume.has_probe() && !volume.probe().has_files());
  });
  const std::vector<LocalVolume> unrecorded = UnrecordedBinds(run.client, own, data);
  SWARM_RETURN_IF_ERROR(RemoveDependantsFirst(run, name, own));
  // A release that was in progress may have created more services before the first removal.
  SWARM_ASSIGN_OR_RETURN(const auto later, ServicesOf(run.client, name));
  for (const pb::Service& service : later.services()) {
    if (std::ranges::count(own.services(), service.id(), &pb::Service::id) == 0)
      SWARM_RETURN_IF_ERROR(RemoveService(run, service));
  }
  if (!to_delete.empty()) SWARM_RETURN_IF_ERROR(DeleteVolumes(run, name, own, to_delete));
  SWARM_ASSIGN_OR_RETURN(const int secrets, RemovePayloads<Secrets>(run, name));
  SWARM_ASSIGN_OR_RETURN(const int configs, RemovePayloads<Configs>(run, name));
  SWARM_ASSIGN_OR_RETURN(const auto networks,
                         run.client.Call(pb::Control::kListNetworks, pb::ListNetworksRequest()));
  int count = own.services_size() + secrets + configs;
  for (const pb::Network& network : networks.networks()) {
    if (model::StackOf(network) != name) continue;
    ++count;
    SWARM_RETURN_IF_ERROR(
        ReportRemoval(run, "network", NameOf(network), RemoveStackNetwork(run, network)));
  }
  NameDataLeft(run, "The data of stack " + name + " stays:", data);
  if (run.flags.Bool("volumes") && own.services().empty() && !data.empty())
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
  if (count > 0 || !to_delete.empty()) return Status::Ok();
  return {Code::kNotFound, "nothing belongs to a stack named " + Escaped(name)};
}

}  // namespace swarm::ctl
