// The routes that connect the containers of this node's engine to overlay networks. They are tried
// before the engine and cluster routes, and pass on requests that involve no overlay network. In
// the engine, a bridge network (the *stand-in*) represents each overlay network, and a small
// program (the *gate*) delays a container's command until it is connected. See attachments.h.
#include <algorithm>
#include <utility>

#include "attach/attachments.h"
#include "attachment/start_gate.h"
#include "base/json.h"
#include "conditions/volume_notes.h"
#include "engines/engine_api.h"
#include "engines/finder.h"
#include "images/images.h"
#include "tasks/container_view.h"

namespace swarm::dockerapi {
namespace {

bool Succeeded(const Result<Response>& response) { return response.ok() && response->status < 400; }

Request WithBody(Request request, const Json& body) {
  request.body = base::WriteJson(body);
  return request;
}

// `action` is "connect" or "disconnect".
Request EndpointRequest(const std::string& network, const char* action,
                        const std::string& container, const Json& endpoint) {
  const Json body = {{"Container", container}, {"EndpointConfig", endpoint}};
  return MakeRequest("POST", "/networks/" + network + "/" + action, base::WriteJson(body));
}

Request RemovalRequest(const std::string& container) {
  Request request = MakeRequest("DELETE", "/containers/" + container);
  request.query = {{"force", "1"}, {"v", "1"}};
  return request;
}

const Json& LabelsOfContainer(const Json& container) {
  return container.contains("Config") ? FieldAt(container, "Config", "Labels")
                                      : FieldAt(container, "Labels");
}

// Adds the overlay networks to an inspected or listed container. Returns whether it has changed.
bool ShowContainerOverlays(const NodeTasks& tasks, Json* container) {
  const std::string task = TextIn(LabelsOfContainer(*container), kTaskIdLabel);
  return ShowOverlays(
      task.empty() ? tasks.OfContainer(TextIn(*container, "Id")) : tasks.OfTask(task), container);
}

// The engine knows no ports of a task that the node has connected.
void ShowPortsOfTask(const Api& api, Json* container) {
  const Json& labels = LabelsOfContainer(*container);
  const std::string task_id = TextIn(labels, kTaskIdLabel);
  std::optional<TaskContainer> task = task_id.empty() ? std::nullopt : FindOwnTask(api, task_id);
  if (!task) return;
  images::ImageConfig image;
  if (std::string ports = TextIn(labels, attachment::kImagePortsLabel); !ports.empty())
    image.exposed_ports.push_back(std::move(ports));
  const bool is_inspected = container->contains("Config");
  for (const auto& port : FieldAt(*container, "Config", "ExposedPorts").items())
    image.exposed_ports.push_back(port.key());
  task->image = std::make_shared<const images::ImageConfig>(std::move(image));
  // The agent may not have seen yet that the container runs, and a proxy asks only once.
  pb::Task running = *task->task;
  running.mutable_status()->set_state(pb::RUNNING);
  task->task = std::make_shared<const pb::Task>(std::move(running));
  if (is_inspected && FieldAt(*container, "State", "Running") == true) {
    (*container)["NetworkSettings"]["Ports"] = base::ParseJson(InspectedPorts(*task));
  } else if (TextIn(*container, "State") == "running") {
    (*container)["Ports"] = base::ParseJson(ListedPorts(*task));
  }
}

// Returns whether the container has changed.
bool ShowAsConnected(const Api& api, Json* container) {
  if (!ShowContainerOverlays(api.attachments.tasks(), container)) return false;
  ShowPortsOfTask(api, container);
  return true;
}

AsyncResponse ShowContainers(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(Response response, co_await ForwardToEngine(api, call.request));
  if (response.status != 200) co_return response;
  Json shown = base::ParseJson(response.body);
  bool changed = shown.is_object() && ShowAsConnected(api, &shown);
  if (shown.is_array()) {
    for (Json& one : shown) changed |= ShowAsConnected(api, &one);
  }
  if (changed) response.body = base::WriteJson(shown);
  co_return response;
}

AsyncResponse CreateOnOverlays(Api& api, const Call& call) {
  Json body = base::ParseJson(call.request.body);
  std::map<std::string, pb::Network> overlays;
  for (const std::string& name : NamedNetworks(body)) {
    SWARM_CO_ASSIGN_OR_RETURN(auto network, co_await api.attachments.FindOverlay(name));
    if (network) overlays[name] = *std::move(network);
  }
  if (overlays.empty()) co_return co_await ForwardToEngine(api, call.request);
  SWARM_CO_ASSIGN_OR_RETURN(const Json remaining_endpoints, UseStandIns(overlays, &body));

  // If the image is missing, the client gets the engine's 404, pulls the image and tries again.
  Engine& own = *api.engines.own();
  const Request inspect = MakeRequest("GET", "/images/" + TextIn(body, "Image") + "/json");
  SWARM_CO_ASSIGN_OR_RETURN(const Response image, co_await own.Forward(inspect));
  if (image.status != 200) co_return image;

  const Attachments::Lock lock = co_await api.attachments.LockStandIns();
  for (const auto& overlay : overlays) {
    SWARM_CO_RETURN_IF_ERROR(co_await api.attachments.CreateStandIn(overlay.second));
  }
  SWARM_CO_RETURN_IF_ERROR(api.attachments.AddGate(base::ParseJson(image.body), &body));
  const Request create = WithBody(call.request, body);
  const Result<Response> created = co_await own.Forward(create);
  if (!Succeeded(created)) co_return created;
  const std::string id = TextIn(base::ParseJson(created->body), "Id");
  for (auto endpoint = remaining_endpoints.begin(); endpoint != remaining_endpoints.end();
       ++endpoint) {
    const Request connect = EndpointRequest(endpoint.key(), "connect", id, *endpoint);
    const Result<Response> connected = co_await own.Forward(connect);
    if (Succeeded(connected)) continue;
    const Request remove = RemovalRequest(id);
    (void)co_await own.Forward(remove);
    co_return connected;
  }
  co_return created;
}

// Starts the container and connects it. The engine's start event would trigger the connection too,
// but then the client could neither wait for the connection nor see its error.
AsyncResponse StartOnOverlays(Api& api, const Call& call) {
  Attachments& attachments = api.attachments;
  const auto container = co_await attachments.Inspect(call.object);
  if (!container.ok() || container->overlays.empty())
    co_return co_await ForwardToEngine(api, call.request);
  Engine& own = *api.engines.own();
  const Attachments::Lock lock = co_await attachments.LockContainer(container->id);
  // The Sync runs once the lock is released, and frees the addresses if the start has failed.
  attachments.ScheduleSync(container->id);
  const Result<TaskAddresses> allocated = co_await attachments.Allocate(*container);
  if (!allocated.ok()) {
    // An engine removes an auto-remove container that cannot start. `docker run --rm` waits for
    // that removal, so do the same here.
    const Request remove = RemovalRequest(container->id);
    if (container->auto_remove && container->pid == 0) (void)co_await own.Forward(remove);
    co_return allocated.status();
  }
  const Result<Response> started = co_await own.Forward(call.request);
  if (!Succeeded(started)) co_return started;
  const Status connected = co_await attachments.Sync(container->id);
  if (connected.ok() || started->status == 304) co_return started;
  const Request kill = MakeRequest("POST", "/containers/" + container->id + "/kill");
  (void)co_await own.Forward(kill);
  co_return connected.WithContext("container " + container->name + " cannot join its networks");
}

AsyncResponse ConnectToOverlay(Api& api, const Call& call) {
  Attachments& attachments = api.attachments;
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const auto network, co_await attachments.FindOverlay(call.object));
  if (!network) co_return co_await ForwardToEngine(api, call.request);
  SWARM_CO_ASSIGN_OR_RETURN(const Json endpoint,
                            StandInEndpoint(*network, FieldAt(body, "EndpointConfig")));
  const std::string name = TextIn(body, "Container");
  const auto container = co_await attachments.Inspect(name);
  if (container.status().code() == Code::kNotFound) {
    co_return Status(Code::kNotFound,
                     "No such container: " + name +
                         " (only those of this node's own engine can join overlay networks here)");
  }
  if (!container.ok()) co_return container.status();
  if (container->of_task) {
    co_return Status(Code::kPermissionDenied,
                     "container " + name +
                         " belongs to a service; add the network to the service with `docker "
                         "service update --network-add`");
  }

  Engine& own = *api.engines.own();
  const std::string& stand_in = network->spec().annotations().name();
  const Attachments::Lock lock = co_await attachments.LockContainer(container->id);
  Attachments::Lock stand_ins = co_await attachments.LockStandIns();
  SWARM_CO_RETURN_IF_ERROR(co_await attachments.CreateStandIn(*network));
  const Request connect = EndpointRequest(stand_in, "connect", container->id, endpoint);
  const Result<Response> connected = co_await own.Forward(connect);
  stand_ins.reset();
  if (!Succeeded(connected)) co_return connected;
  const Status synced = co_await attachments.Sync(container->id);
  if (synced.ok()) co_return connected;
  const Request undo = EndpointRequest(stand_in, "disconnect", container->id, Json());
  (void)co_await own.Forward(undo);
  attachments.ScheduleSync(container->id);
  stand_ins = co_await attachments.LockStandIns();
  co_return synced;
}

AsyncResponse DisconnectFromOverlay(Api& api, const Call& call) {
  Attachments& attachments = api.attachments;
  const std::string name = TextIn(base::ParseJson(call.request.body), "Container");
  const auto container = co_await attachments.Inspect(name);
  if (!container.ok()) co_return co_await ForwardToEngine(api, call.request);
  // Clients may also name a network by an id prefix. They show ids with 12 characters.
  const auto overlay =
      std::ranges::find_if(container->overlays, [&call](const OverlayEndpoint& one) {
        return one.name == call.object ||
               (call.object.size() >= 12 && one.network_id.starts_with(call.object));
      });
  if (overlay == container->overlays.end()) co_return co_await ForwardToEngine(api, call.request);
  Request disconnect = call.request;
  disconnect.path = "/networks/" + overlay->name + "/disconnect";
  const Attachments::Lock lock = co_await attachments.LockContainer(container->id);
  const Result<Response> disconnected = co_await api.engines.own()->Forward(disconnect);
  if (!Succeeded(disconnected)) co_return disconnected;
  SWARM_CO_RETURN_IF_ERROR(co_await attachments.Sync(container->id));
  // Take the lock only to release it: that removes the stand-in, unless other containers use it.
  const Attachments::Lock stand_ins = co_await attachments.LockStandIns();
  co_return disconnected;
}

// Commits with the container's original entrypoint, because the image will not contain the gate.
AsyncResponse CommitWithoutGate(Api& api, const Call& call) {
  const std::string name(call.request.Query("container"));
  SWARM_CO_ASSIGN_OR_RETURN(const Located found,
                            co_await Locate(api.engines, EngineObject::kContainer, name));
  Request commit = call.request;
  commit.query.erase("container");
  commit.query.emplace("container", found.id);
  Json container = base::ParseJson(found.json);
  Json body = base::ParseJson(call.request.body);
  if (!MountedGate(container).empty() && FieldAt(body, "Entrypoint").is_null()) {
    if (!body.is_object()) body = Json::object();
    ShowOverlays({}, &container);
    const Json& entrypoint = FieldAt(container, "Config", "Entrypoint");
    body["Entrypoint"] = entrypoint.is_null() ? Json::array() : entrypoint;
    if (FieldAt(body, "Cmd").is_null()) body["Cmd"] = FieldAt(container, "Config", "Cmd");
    commit.body = base::WriteJson(body);
  }
  co_return co_await found.engine->Forward(commit);
}

// Returns the response of the route that would answer if the routes of this file did not exist.
AsyncResponse PassToNextRoute(Api& api, const Call& call) {
  return PassToRouteAfter(api, call, AttachRoutes().back());
}

AsyncResponse ListWithoutStandIns(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(Response response, co_await PassToNextRoute(api, call));
  Json networks = base::ParseJson(response.body);
  if (networks.is_array() && std::erase_if(networks.get_ref<Json::array_t&>(), IsStandIn) > 0) {
    response.body = base::WriteJson(networks);
  }
  co_return response;
}

// Prunes networks but spares stand-ins, because a stopped container could not start again without
// its stand-in. A client's own `label!` filter is not extended: with several values, the engine
// spares only networks that have all of the labels.
AsyncResponse PruneWithoutStandIns(Api& api, const Call& call) {
  Request request = call.request;
  const std::string_view given = call.request.Query("filters");
  Json filters = given.empty() ? Json::object() : base::ParseJson(given);
  if (filters.is_object() && !filters.contains("label!")) {
    // Engines require the filter values to be all lists or all objects.
    const bool lists = !filters.empty() && filters.front().is_array();
    filters["label!"] =
        lists ? Json::array({conditions::KeyOf(conditions::EngineNote::kOverlay)})
              : Json::object({{conditions::KeyOf(conditions::EngineNote::kOverlay), true}});
    request.query.erase("filters");
    request.query.emplace("filters", base::WriteJson(filters));
  }
  const Call changed{request, call.exchange, ""};
  co_return co_await PassToNextRoute(api, changed);
}

// Returns the network's Containers field, which lists the containers of this node's engine. As in
// Docker, the field is null if there are none.
Async<Json> ContainersOnNetwork(Api& api, const std::string& name, const std::string& id) {
  Json out;
  if (!api.engines.own() || api.attachments.tasks().empty()) co_return out;
  const Request list = MakeRequest("GET", "/containers/json");
  const Duration timeout = std::chrono::seconds(10);
  const engine::Reply reply = co_await api.engines.own()->Send(list, timeout);
  Json containers = base::ParseJson(reply.body);
  if (!containers.is_array()) co_return out;
  for (Json& container : containers) {
    if (!ShowContainerOverlays(api.attachments.tasks(), &container)) continue;
    const Json& endpoint = FieldAt(FieldAt(container, "NetworkSettings", "Networks"), name);
    if (TextIn(endpoint, "NetworkID") != id || TextIn(endpoint, "IPAddress").empty()) continue;
    Json& shown = out[TextIn(container, "Id")];
    // Skip the names that come from links. They have a second slash.
    for (const Json& one : FieldAt(container, "Names")) {
      const std::string text = one.is_string() ? one.get<std::string>() : "";
      if (text.rfind('/') == 0) shown["Name"] = text.substr(1);
    }
    shown["EndpointID"] = TextIn(endpoint, "EndpointID");
    shown["MacAddress"] = TextIn(endpoint, "MacAddress");
    shown["IPv4Address"] =
        TextIn(endpoint, "IPAddress") + "/" + std::to_string(NumberIn(endpoint, "IPPrefixLen"));
    shown["IPv6Address"] = "";
  }
  co_return out;
}

AsyncResponse InspectWithMembers(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(Response response, co_await PassToNextRoute(api, call));
  Json network = base::ParseJson(response.body);
  if (IsStandIn(network))
    co_return Status(Code::kNotFound, "network " + call.object + " not found");
  if (TextIn(network, "Scope") != "swarm" || TextIn(network, "Driver") != "overlay")
    co_return response;
  const std::string name = TextIn(network, "Name");
  const std::string id = TextIn(network, "Id");
  const Json containers = co_await ContainersOnNetwork(api, name, id);
  const Future<std::vector<std::string>> listed;
  bool asked = false;
  api.attachments.tasks().WithNetworks([&](TaskNetworks& networks) {
    auto* source = dynamic_cast<attachment::PeerSource*>(&networks);
    asked = source != nullptr;
    if (asked) source->ListPeers(id, listed.Callback());
  });
  std::vector<std::string> peers;
  if (asked) peers = co_await listed;
  if (containers.is_null() && peers.empty()) co_return response;
  if (!network["Containers"].is_object()) network["Containers"] = Json::object();
  if (containers.is_object()) network["Containers"].update(containers);
  for (const std::string& peer : peers) network["Peers"].push_back({{"Name", peer}, {"IP", peer}});
  response.body = base::WriteJson(network);
  co_return response;
}

bool HasStandIns(const Api& api) { return api.attachments.in_use(); }

bool KnowsOverlays(const Api& api) { return HasStandIns(api) || api.attachments.tasks().active(); }

bool MayJoinOverlays(const Api& api) {
  return api.engines.own() && (KnowsOverlays(api) || api.manager.active());
}

bool HasOverlayContainers(const Api& api) {
  return api.engines.own() && (HasStandIns(api) || !api.attachments.tasks().empty());
}

}  // namespace

Routes AttachRoutes() {
  static constexpr Route kRoutes[] = {
      {"POST", "/containers/create", CreateOnOverlays, Needs::kAnyNode, MayJoinOverlays},
      {"POST", "/containers/{}/start", StartOnOverlays, Needs::kAnyNode, HasStandIns},
      {"POST", "/containers/{}/restart", StartOnOverlays, Needs::kAnyNode, HasStandIns},
      {"POST", "/commit", CommitWithoutGate, Needs::kAnyNode, HasStandIns},
      {"GET", "/containers/json", ShowContainers, Needs::kAnyNode, HasOverlayContainers},
      {"GET", "/containers/{}/json", ShowContainers, Needs::kAnyNode, HasOverlayContainers},
      {"POST", "/networks/{}/connect", ConnectToOverlay, Needs::kAnyNode, MayJoinOverlays},
      {"POST", "/networks/{}/disconnect", DisconnectFromOverlay, Needs::kAnyNode, HasStandIns},
      {"POST", "/networks/prune", PruneWithoutStandIns, Needs::kAnyNode, HasStandIns},
      {"GET", "/networks", ListWithoutStandIns, Needs::kAnyNode, HasStandIns},
      {"GET", "/networks/{}", InspectWithMembers, Needs::kAnyNode, KnowsOverlays}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
