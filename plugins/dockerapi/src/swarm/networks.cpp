// The routes of /networks: those of the cluster, and the local ones of engines.
#include <algorithm>
#include <chrono>
#include <set>
#include <vector>

#include "attach/attachments.h"
#include "base/foreign_texts.h"
#include "base/json.h"
#include "engines/engine_api.h"
#include "engines/no_engine.h"
#include "swarm/routes.h"
#include "swarm/times.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/task_container.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kLeaderTimeoutWithFallback = std::chrono::seconds(5);
constexpr int kRemoveAttempts = 100;
constexpr Duration kRemoveInterval = std::chrono::milliseconds(100);

const std::string& DriverOf(const pb::Network& network) {
  static const std::string kDefault = "overlay";
  const std::string& name = network.driver_state().name().empty()
                                ? network.spec().driver_config().name()
                                : network.driver_state().name();
  return name.empty() ? kDefault : name;
}

void WriteIpam(const pb::Network& network, ObjectWriter* out) {
  const pb::IPAMOptions& ipam = network.has_ipam() ? network.ipam() : network.spec().ipam();
  ObjectWriter object(out->Key("IPAM"));
  object.Text("Driver", ipam.driver().name().empty() ? "default" : ipam.driver().name());
  if (ipam.driver().options().empty()) {
    object.Key("Options") += "null";
  } else {
    object.Texts("Options", ipam.driver().options());
  }
  ArrayWriter list(object.Key("Config"));
  for (const pb::IPAMConfig& config : ipam.configs()) {
    ObjectWriter one(list.Next());
    if (!config.subnet().empty()) one.Text("Subnet", config.subnet());
    if (!config.range().empty()) one.Text("IPRange", config.range());
    if (!config.gateway().empty()) one.Text("Gateway", config.gateway());
  }
}

void WriteNetwork(const pb::Network& network, std::string& json, const Json& containers = Json()) {
  static constexpr Field kCreated[] = {{"Created", "created_at", Presence::kAlways}};
  const pb::NetworkSpec& spec = network.spec();
  ObjectWriter out(json);
  out.Text("Name", spec.annotations().name());
  out.Text("Id", network.id());
  out.Fields(network.meta(), kCreated);
  out.Text("Scope", "swarm");
  out.Text("Driver", DriverOf(network));
  out.Bool("EnableIPv4", true);
  out.Bool("EnableIPv6", spec.ipv6_enabled());
  WriteIpam(network, &out);
  out.Bool("Internal", spec.internal());
  out.Bool("Attachable", spec.attachable());
  out.Bool("Ingress", spec.ingress());
  ObjectWriter(out.Key("ConfigFrom")).Text("Network", spec.network());
  out.Bool("ConfigOnly", false);
  out.Key("Containers") += base::WriteJson(containers);
  out.Texts("Options", network.driver_state().options());
  out.Texts("Labels", spec.annotations().labels());
}

// Networks such as bridge and host exist on every engine. The cluster has only placeholders for
// them.
bool IsPredefined(const pb::Network& network) {
  return network.spec().annotations().labels().contains("com.docker.swarm.predefined");
}

// Returns the networks of this node's tasks and attached containers.
std::vector<pb::Network> OwnNetworks(Api& api) {
  std::vector<pb::Network> out;
  std::set<std::string> ids;
  const auto add = [&](const pb::Network& network) {
    if (ids.insert(network.id()).second) out.push_back(network);
  };
  for (const pb::Network& network : api.attachments.NodeNetworks()) add(network);
  for (const TaskContainer& container : api.own.Containers()) {
    if (container.state() != TaskContainer::State::kRunning) continue;
    for (const auto& attachment : container.task->networks()) add(attachment.network());
  }
  return out;
}

// Returns the cluster's networks. A worker returns only OwnNetworks. Without a leader, a manager
// falls back to OwnNetworks too, so that monitoring tools keep working. A filtered request gets no
// fallback, because a deployment would conclude that a network is missing.
Async<Result<std::shared_ptr<const pb::ListNetworksResponse>>> ListSwarmNetworks(Api& api,
                                                                                 bool filtered) {
  if (api.manager.active()) {
    const bool may_fall_back = !filtered && !ShowsAllNodes(api);
    Manager manager =
        may_fall_back ? api.manager.WithTimeout(kLeaderTimeoutWithFallback) : api.manager;
    auto all = co_await ListAll<Networks>(manager);
    if (all.ok() || !may_fall_back) co_return all;
  }
  pb::ListNetworksResponse known;
  for (pb::Network& network : OwnNetworks(api)) *known.add_networks() = std::move(network);
  co_return std::make_shared<const pb::ListNetworksResponse>(std::move(known));
}

// Returns an inspected network's Containers field. As in Docker, it lists only this node's
// containers.
Json TasksOnNetwork(const Api& api, const std::string& id) {
  Json out;
  for (const TaskContainer& container : api.own.Containers()) {
    if (container.state() != TaskContainer::State::kRunning) continue;
    for (const auto& attachment : container.task->networks()) {
      if (attachment.network().id() != id) continue;
      Json& entry = out[container.id()] = {
          {"Name", container.Name()}, {"IPv4Address", ""}, {"IPv6Address", ""}};
      for (const std::string& address : attachment.addresses()) {
        entry[address.find(':') == address.npos ? "IPv4Address" : "IPv6Address"] = address;
      }
    }
  }
  return out;
}

Async<Result<ObjectPtr<Networks>>> FindSwarmNetwork(Api& api, const Call& call) {
  const std::string& name = call.object;
  const std::string_view scope = call.request.Query("scope");
  if (scope.empty() || scope == "swarm") {
    if (api.manager.active()) co_return co_await Find<Networks>(api.manager, name);
    ObjectPtr<Networks> found;
    for (const pb::Network& network : OwnNetworks(api)) {
      if (Networks::NameOf(network) == name || (!found && network.id().starts_with(name))) {
        found = std::make_shared<const pb::Network>(network);
      }
    }
    if (found) co_return found;
    if (scope == "swarm") co_return NotManager(api);
  }
  co_return Status(Code::kNotFound, "network " + name + " not found");
}

bool IsNetworkCalled(const Result<ObjectPtr<Networks>>& network, const std::string& name) {
  if (!network.ok()) return false;
  return (*network)->id() == name ||
         (Networks::NameOf(**network) == name && !IsPredefined(**network));
}

Result<Filters> NetworkFilters(const Request& request) {
  return Filters::Read(request.Query("filters"),
                       {"id", "name", "driver", "label", "scope", "type", "dangling"});
}

// `used` has the IDs of the networks that are not dangling.
bool FitsNetwork(const Filters& filters, const pb::Network& network,
                 const std::set<std::string>& used) {
  const auto any_of = [&filters](const char* key, auto fits) {
    return !filters.Has(key) || std::ranges::any_of(filters.Of(key), fits);
  };
  const std::string& name = Networks::NameOf(network);
  return !IsPredefined(network) && filters.Fits("driver", DriverOf(network)) &&
         filters.Fits("scope", "swarm") && filters.Fits("type", "custom") &&
         filters.FitsFlag("dangling", !network.spec().ingress() && !used.contains(network.id())) &&
         filters.FitsLabels(network.spec().annotations().labels()) &&
         any_of("name", [&name](const auto& part) { return name.find(part) != name.npos; }) &&
         any_of("id", [&network](const auto& begin) { return network.id().starts_with(begin); });
}

// Adds the IDs of the networks that services and attached containers use.
Async<Status> AddUsedNetworks(Api& api, std::set<std::string>* used) {
  if (!api.manager.active()) {
    for (const pb::Network& network : OwnNetworks(api)) used->insert(network.id());
    co_return Status::Ok();
  }
  SWARM_CO_ASSIGN_OR_RETURN(const auto all, co_await ListAll<Services>(api.manager));
  for (const pb::Service& service : all->services()) {
    for (const auto& use : service.spec().task().networks()) used->insert(use.target());
  }
  pb::ListTasksRequest list;
  list.mutable_filters()->add_runtimes("attachment");
  SWARM_CO_ASSIGN_OR_RETURN(const auto attached,
                            co_await List<Tasks>(api.manager, std::move(list)));
  for (const pb::Task& task : attached->tasks()) {
    for (const auto& use : task.spec().networks()) used->insert(use.target());
  }
  co_return Status::Ok();
}

// Returns whether the executor has made this local network for a cluster network, which a manager
// lists already.
bool StandsForSwarmNetwork(const Json& local) {
  const Json* labels = FindField(local, "Labels");
  return labels != nullptr && FindField(*labels, "com.docker.swarm.network.id") != nullptr;
}

AsyncResponse ListNetworks(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, NetworkFilters(call.request));
  SWARM_CO_RETURN_IF_ERROR(CheckRoleIsKnown(api));
  const bool filtered = filters.Has("label") || filters.Has("name") || filters.Has("id");
  SWARM_CO_ASSIGN_OR_RETURN(const auto listed, co_await ListSwarmNetworks(api, filtered));
  std::set<std::string> used;
  if (filters.Has("dangling")) {
    SWARM_CO_RETURN_IF_ERROR(co_await AddUsedNetworks(api, &used));
  }
  const auto local = co_await ListLocalNetworks(api.engines, call.request);
  // On a manager, ignore the failure: it must be able to deploy stacks while its engine is down.
  if (!local.ok() && !api.manager.active()) co_return local.status();
  std::string json;
  {
    ArrayWriter out(json);
    for (const pb::Network& network : listed->networks()) {
      if (FitsNetwork(filters, network, used)) WriteNetwork(network, out.Next());
    }
    if (local.ok()) {
      for (const Json& network : *local) {
        if (!api.manager.active() || !StandsForSwarmNetwork(network))
          out.Next() += base::WriteJson(network);
      }
    }
  }
  co_return JsonResponse(std::move(json));
}

AsyncResponse InspectNetwork(Api& api, const Call& call) {
  const auto network = co_await FindSwarmNetwork(api, call);
  const bool exact = IsNetworkCalled(network, call.object);
  auto other = co_await AnswerUnlessInCluster(api, call, network.status(), exact);
  if (other) co_return *std::move(other);
  std::string json;
  WriteNetwork(**network, json, TasksOnNetwork(api, (*network)->id()));
  co_return JsonResponse(std::move(json));
}

constexpr Field kIpamDriver[] = {{"Driver", "name"}, {"Options", "options"}};
constexpr Field kIpamRange[] = {{"Subnet", "subnet"}, {"IPRange", "range"}, {"Gateway", "gateway"}};
constexpr Field kIpamRequestFields[] = {{"", "driver", Presence::kIfSet, kIpamDriver},
                                        {"Config", "configs", Presence::kIfSet, kIpamRange}};
constexpr Field kNetworkDriver[] = {{"Driver", "name"}, {"Options", "options"}};
constexpr Field kNetworkNames[] = {{"Name", "name"}, {"Labels", "labels"}};
constexpr Field kNetworkRequestFields[] = {{"", "annotations", Presence::kIfSet, kNetworkNames},
                                           {"", "driver_config", Presence::kIfSet, kNetworkDriver},
                                           {"IPAM", "ipam", Presence::kIfSet, kIpamRequestFields},
                                           {"EnableIPv6", "ipv6_enabled"},
                                           {"Internal", "internal"},
                                           {"Attachable", "attachable"},
                                           {"Ingress", "ingress"}};

AsyncResponse CreateNetwork(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  const std::string name = TextIn(body, "Name");
  const std::string driver = TextIn(body, "Driver");
  const bool is_swarm_network =
      TextIn(body, "Scope") == "swarm" || driver == "overlay" || driver == "cni";
  if (!is_swarm_network && api.engines.any()) co_return co_await ForwardToEngine(api, call.request);
  if (!api.engines.any()) SWARM_CO_RETURN_IF_ERROR(CheckNotFromCompose(body));
  if (!is_swarm_network && !api.manager.active() && CheckRoleIsKnown(api).ok()) {
    co_return NeedsEngine(
        "a local network",
        "For services, run `docker network create --driver overlay " + name + "` on a manager");
  }
  if (!api.manager.active()) co_return NotManager(api);
  if (!is_swarm_network && driver == "bridge") {
    co_return Status(Code::kInvalidArgument,
                     "network " + name +
                         ": a bridge belongs to one engine, and this is a cluster. Add --driver "
                         "overlay for a network between its nodes");
  }
  pb::CreateNetworkRequest create;
  pb::NetworkSpec* spec = create.mutable_spec();
  SWARM_CO_RETURN_IF_ERROR(Read(body, kNetworkRequestFields, spec));
  if (driver.empty()) spec->mutable_driver_config()->set_name("overlay");
  if (spec->ipam().driver().name().empty()) {
    spec->mutable_ipam()->mutable_driver()->set_name("default");
  }
  const Json* config = FindField(body, "ConfigFrom");
  if (config != nullptr && !TextIn(*config, "Network").empty()) {
    spec->set_network(TextIn(*config, "Network"));
  }
  const auto created = co_await api.manager.Call(pb::Control::kCreateNetwork, std::move(create));
  if (created.status().cause() == Cause::kNameConflict) {
    co_return Status(Code::kAlreadyExists, "network with name " + name + " already exists");
  }
  if (!created.ok()) co_return created.status();
  std::string json;
  {
    ObjectWriter object(json);
    object.Text("Id", (*created)->network().id());
    object.Text("Warning", "");
  }
  co_return JsonResponse(std::move(json), 201);
}

AsyncResponse RemoveNetwork(Api& api, const Call& call) {
  const auto network = co_await FindSwarmNetwork(api, call);
  const bool exact = IsNetworkCalled(network, call.object);
  auto other = co_await AnswerUnlessInCluster(api, call, network.status(), exact);
  if (other) co_return *std::move(other);
  if (!api.manager.active()) co_return NotManager(api);
  // Retry, because `docker stack rm` does not wait for the tasks that still use the network.
  for (int attempt = 0;; ++attempt) {
    const Status removed = co_await Remove<Networks>(api.manager, (*network)->id());
    if (removed.ok()) co_return EmptyResponse(204);
    const bool by_task = removed.cause() == Cause::kInUse &&
                         foreign::Says(removed.message(), foreign::Phrase::kNetworkUsedByTask);
    if (!by_task || attempt == kRemoveAttempts) co_return removed;
    SWARM_CO_RETURN_IF_ERROR(co_await Pause(api.scope, kRemoveInterval));
  }
}

Result<Filters> PruneFilters(const Request& request) {
  return Filters::Read(request.Query("filters"), {"label", "label!", "until"});
}

bool MayBePruned(const pb::Network& network, const Filters& filters, WallTime limit) {
  const auto& labels = network.spec().annotations().labels();
  const bool spared = filters.Has("label!") && filters.FitsLabels(labels, "label!");
  return !IsPredefined(network) && !network.spec().ingress() && !spared &&
         filters.FitsLabels(labels) && ToWallTime(network.meta().created_at()) <= limit;
}

AsyncResponse PruneNetworks(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, PruneFilters(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const WallTime limit, filters.Until(api.clock.Now()));
  Json pruned = base::ParseJson(R"({"NetworksDeleted":[]})");
  SWARM_CO_RETURN_IF_ERROR(co_await MergeFromEngines(api.engines, call.request, &pruned));
  if (api.manager.active()) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto listed, co_await ListAll<Networks>(api.manager));
    for (const pb::Network& network : listed->networks()) {
      if (!MayBePruned(network, filters, limit)) continue;
      // The manager refuses to remove networks that are in use.
      const Status removed = co_await Remove<Networks>(api.manager, network.id());
      if (removed.ok()) pruned["NetworksDeleted"].push_back(Networks::NameOf(network));
    }
  }
  co_return JsonResponse(base::WriteJson(pruned));
}

}  // namespace

Routes NetworkRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/networks", ListNetworks, Needs::kAnyNode},
                                      {"POST", "/networks/create", CreateNetwork, Needs::kAnyNode},
                                      {"POST", "/networks/prune", PruneNetworks, Needs::kAnyNode},
                                      {"GET", "/networks/{}", InspectNetwork, Needs::kAnyNode},
                                      {"DELETE", "/networks/{}", RemoveNetwork, Needs::kAnyNode}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
