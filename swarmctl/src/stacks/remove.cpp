#include "stacks/remove.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <set>
#include <utility>
#include <vector>

#include "manager/payloads.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
#include "stacks/mount_locations.h"
#include "storage/local_volumes.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

// Returns an error only if it makes no sense to go on with other objects.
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
  return client.Call<pb::RemoveServiceResponse>("RemoveService", request).status();
}

// Returns the number of objects that the stack had.
template <class Kind>
Result<int> RemovePayloads(Invocation& run, const std::string& stack) {
  SWARM_ASSIGN_OR_RETURN(const auto all, Kind::List(run.client));
  int count = 0;
  for (const auto& object : all) {
    if (StackOf(object) != stack) continue;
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
                           "; remove or disconnect that, and remove the stack again"))};
}

Status RemoveStackNetwork(Invocation& run, const pb::Network& network) {
  // The tasks of removed services leave it soon. These attempts take 30 seconds.
  constexpr int kMostAttempts = 150;
  constexpr int kSilentAttempts = 5;
  pb::RemoveNetworkRequest request;
  request.set_network_id(network.id());
  for (int attempt = 1;; ++attempt) {
    Status status = run.client.Call<pb::RemoveNetworkResponse>("RemoveNetwork", request).status();
    if (status.code() != Code::kFailedPrecondition) return status;
    if (attempt == 1) SWARM_RETURN_IF_ERROR(CheckNoServiceUses(run.client, network));
    if (attempt == kSilentAttempts) {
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

// Call it while the services exist, so that the leader learns of their newest folders. It warns
// of the project's folders that a later deployment would not find.
std::vector<LocalVolume> DataOfStack(Invocation& run, const std::string& stack,
                                     const pb::ListServicesResponse& own) {
  ListLocalVolumesRequest request;
  std::set<std::pair<std::string, std::string>> folders;  // the node's ID, and the path
  for (const pb::Service& service : own.services()) {
    if (!service.spec().task().container().mounts().empty()) request.set_refresh(true);
    for (const auto& [path, location] : LabelledLocations(service.spec())) {
      if (!location.node_id.empty()) folders.emplace(location.node_id, location.source);
    }
  }
  std::vector<LocalVolume> out;
  // A removal must not fail for the sake of a note.
  if (const auto listed = ListLocalVolumes(run.client, request); listed.ok()) {
    for (const LocalVolume& copy : listed->volumes()) {
      if (copy.stack() != stack || copy.volume().kind() == NodeVolume::SLOT) continue;
      out.emplace_back(copy).clear_services();
      folders.erase({copy.node_id(), copy.volume().name()});
    }
  }
  for (const auto& [node_id, path] : folders) {
    run.Warn(absl::StrCat(path, " stays on node ", run.client.NodeName(node_id),
                          ", but the cluster has no record of it; to use it again, deploy from the "
                          "same project folder on that node"));
  }
  return out;
}

}  // namespace

Status RemoveService(Invocation& run, const pb::Service& service) {
  Status status = SendRemoveService(run.client, service);
  if (!status.ok() && status.code() != Code::kNotFound) return status;
  return ReportRemoval(run, "service", NameOf(service), Status::Ok());
}

Status RemoveStack(Invocation& run, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const auto own, ServicesOf(run.client, name));
  const std::vector<LocalVolume> data = DataOfStack(run, name, own);
  for (const pb::Service& service : own.services()) {
    SWARM_RETURN_IF_ERROR(RemoveService(run, service));
  }
  SWARM_ASSIGN_OR_RETURN(const int secrets, RemovePayloads<Secrets>(run, name));
  SWARM_ASSIGN_OR_RETURN(const int configs, RemovePayloads<Configs>(run, name));
  SWARM_ASSIGN_OR_RETURN(const auto networks, run.client.Call<pb::ListNetworksResponse>(
                                                  "ListNetworks", pb::ListNetworksRequest()));
  int count = own.services_size() + secrets + configs;
  for (const pb::Network& network : networks.networks()) {
    if (StackOf(network) != name) continue;
    ++count;
    SWARM_RETURN_IF_ERROR(
        ReportRemoval(run, "network", NameOf(network), RemoveStackNetwork(run, network)));
  }
  NameDataLeft(run, "The data of stack " + name + " stays:", data);
  if (count > 0) return Status::Ok();
  return {Code::kNotFound, "nothing belongs to a stack named " + Escaped(name)};
}

}  // namespace swarm::ctl
