// Networks: made, shown and removed; the allocator gives them their addresses.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "answer.h"
#include "constraint/needs.h"
#include "filters.h"
#include "network_addresses.h"
#include "planned_writes.h"
#include "registrar.h"
#include "service/validation.h"
#include "service_checks.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::controlapi {
namespace {

using NetworkPtr = std::shared_ptr<const pb::Network>;

// At most one network is the ingress network. The first found.
Result<NetworkPtr> FindIngress(const Reader& reader) {
  NetworkPtr found;
  SWARM_RETURN_IF_ERROR(
      reader.ForEach<pb::Network>(By::All(), [&found](std::shared_ptr<const pb::Network> network) {
        if (IsIngress(*network)) found = std::move(network);
        return found == nullptr;
      }));
  return found;
}

Result<NetworkPtr> CreateNewNetwork(const pb::NetworkSpec& spec, const std::string& id,
                                    Transaction& tx) {
  if (spec.ingress()) {
    SWARM_ASSIGN_OR_RETURN(const NetworkPtr present, FindIngress(tx));
    if (present) {
      return Status(Code::kAlreadyExists,
                    "ingress network (" + present->id() + ") is already present");
    }
  }
  auto network = std::make_shared<pb::Network>();
  network->set_id(id);
  *network->mutable_spec() = spec;
  return Create(tx, std::move(network));
}

Status CheckNewNetwork(const pb::CreateNetworkRequest& request) {
  return request.has_spec() ? services::CheckNetworkSpec(request.spec()) : InvalidRequest();
}

void CreateNetwork(Call call, std::shared_ptr<const pb::CreateNetworkRequest> request) {
  if (const Status bad = CheckNewNetwork(*request); !bad.ok()) return call.reply(bad);
  std::string id = call.backend->NewObjectId();
  TransactObject<pb::Network>(
      std::move(call),
      [request, id = std::move(id)](Transaction& tx) {
        return CreateNewNetwork(request->spec(), id, tx);
      },
      [](NetworkPtr network) {
        return AnswerWith<pb::CreateNetworkResponse, pb::Network>(
            std::move(network), &pb::CreateNetworkResponse::unsafe_arena_set_allocated_network,
            &pb::CreateNetworkResponse::unsafe_arena_release_network);
      });
}

Result<Payload> GetNetwork(const Backend& backend, const pb::GetNetworkRequest& request) {
  if (request.network_id().empty()) return InvalidRequest();
  const ViewPtr view = backend.store().Read();
  auto network = view->Get<pb::Network>(request.network_id());
  if (!network) return NotFound("network", request.network_id());
  network = WithAddressStatus(std::move(network), request.appdata(), *view);
  return AnswerWith<pb::GetNetworkResponse, pb::Network>(
      std::move(network), &pb::GetNetworkResponse::unsafe_arena_set_allocated_network,
      &pb::GetNetworkResponse::unsafe_arena_release_network);
}

Result<Payload> ListNetworks(const Backend& backend, const pb::ListNetworksRequest& request) {
  const auto& f = request.filters();
  const By by = Query()
                    .Or(f.names(), By::Name)
                    .Or(f.name_prefixes(), By::NamePrefix)
                    .Or(f.id_prefixes(), By::IdPrefix)
                    .Done();
  const auto fits = [&f](const pb::Network& network) { return FitsNameIdAndLabels(f, network); };
  const ViewPtr view = backend.store().Read();
  SWARM_ASSIGN_OR_RETURN(auto found, Select<pb::Network>(*view, by, fits));
  for (auto& network : found) {
    network = WithAddressStatus(std::move(network), request.appdata(), *view);
  }
  return AnswerWithAll<pb::ListNetworksResponse, pb::Network>(
      std::move(found), &pb::ListNetworksResponse::mutable_networks);
}

Status CheckIngressUnused(const Reader& reader) {
  std::string user;
  SWARM_RETURN_IF_ERROR(reader.ForEach<pb::Service>(By::All(), [&user](const pb::Service& service) {
    if (constraint::UsesIngress(service.spec())) user = service.id();
    return user.empty();
  }));
  if (user.empty()) return Status::Ok();
  return Precondition("ingress network cannot be removed because service " + user +
                      " depends on it");
}

Status InUse(const std::string& id, const std::string& by) {
  return Precondition("network " + id + " is in use by " + by, Cause::kInUse);
}

Status CheckUnused(const std::string& id, const Reader& reader) {
  std::string user;
  SWARM_RETURN_IF_ERROR(
      reader.ForEach<pb::Service>(By::ReferencedNetwork(id), [&user](const pb::Service& service) {
        user = service.id();
        return false;
      }));
  if (!user.empty()) return InUse(id, "service " + user);
  SWARM_RETURN_IF_ERROR(reader.FindTasks(By::ReferencedNetwork(id), [&user](const TaskPtr& task) {
    if (task->desired_state <= pb::COMPLETE && task->status.state <= pb::RUNNING) user = task->id;
    return user.empty();
  }));
  return user.empty() ? Status::Ok() : InUse(id, "task " + user);
}

Status RemoveUnusedNetwork(const std::string& id, Transaction& tx) {
  const auto network = tx.Get<pb::Network>(id);
  if (!network) return NotFound("network", id);
  const auto& annotations = network->spec().annotations();
  const auto label = annotations.labels().find(services::kPredefinedLabel);
  if (label != annotations.labels().end() && label->second == "true") {
    return Precondition("network " + id + " (" + annotations.name() +
                        ") is a swarm predefined network and cannot be removed");
  }
  SWARM_RETURN_IF_ERROR(IsIngress(*network) ? CheckIngressUnused(tx) : CheckUnused(id, tx));
  return tx.Remove<pb::Network>(id);
}

void RemoveNetwork(Call call, std::shared_ptr<const pb::RemoveNetworkRequest> request) {
  if (request->network_id().empty()) return call.reply(InvalidRequest());
  Transact(
      std::move(call),
      [request](Transaction& tx) { return RemoveUnusedNetwork(request->network_id(), tx); },
      [] { return Payload::Of(pb::RemoveNetworkResponse()); });
}

}  // namespace

Status Try(const Trial& trial, const pb::CreateNetworkRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckNewNetwork(request));
  return CreateNewNetwork(request.spec(), trial.id, trial.tx).status();
}

void RegisterNetworks(Registrar& registrar) {
  registrar.Write(pb::Control::kCreateNetwork, CreateNetwork);
  registrar.Read(pb::Control::kGetNetwork, GetNetwork);
  registrar.Read(pb::Control::kListNetworks, ListNetworks);
  registrar.Write(pb::Control::kRemoveNetwork, RemoveNetwork);
}

}  // namespace swarm::controlapi
