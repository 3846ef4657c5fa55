// /networks
#include <algorithm>
#include <chrono>

#include "answers.h"
#include "api.h"
#include "base/json.h"
#include "creation.h"
#include "everywhere.h"
#include "filters.h"
#include "objects.h"
#include "shapes.h"

namespace swarm::dockerapi {
namespace {

constexpr int kTries = 100;
constexpr Duration kTryAgain = std::chrono::milliseconds(100);
constexpr const char* kPredefined = "com.docker.swarm.predefined";

const std::string& DriverOf(const pb::Network& network) {
  static const std::string kUsual = "overlay";
  const std::string& name = network.driver_state().name().empty()
                                ? network.spec().driver_config().name()
                                : network.driver_state().name();
  return name.empty() ? kUsual : name;
}

void WriteAddresses(const pb::Network& network, ObjectWriter* out) {
  const pb::IPAMOptions& ipam = network.has_ipam() ? network.ipam() : network.spec().ipam();
  ObjectWriter object(out->Key("IPAM"));
  object.Text("Driver", ipam.driver().name().empty() ? "default" : ipam.driver().name());
  if (ipam.driver().options().empty()) {
    object.Key("Options") += "null";
  } else {
    object.Texts("Options", ipam.driver().options());
  }
  std::string& list = object.Key("Config");
  list += '[';
  bool first = true;
  for (const pb::IPAMConfig& config : ipam.configs()) {
    if (!std::exchange(first, false)) list += ',';
    ObjectWriter one(list);
    if (!config.subnet().empty()) one.Text("Subnet", config.subnet());
    if (!config.range().empty()) one.Text("IPRange", config.range());
    if (!config.gateway().empty()) one.Text("Gateway", config.gateway());
  }
  list += ']';
}

void WriteNetwork(const pb::Network& network, std::string& json) {
  constexpr Field kCreated[] = {{"Created", "created_at", Presence::kAlways}};
  const pb::NetworkSpec& spec = network.spec();
  ObjectWriter out(json);
  out.Text("Name", spec.annotations().name());
  out.Text("Id", network.id());
  out.Fields(network.meta(), kCreated);
  out.Text("Scope", "swarm");
  out.Text("Driver", DriverOf(network));
  out.Bool("EnableIPv4", true);
  out.Bool("EnableIPv6", spec.ipv6_enabled());
  WriteAddresses(network, &out);
  out.Bool("Internal", spec.internal());
  out.Bool("Attachable", spec.attachable());
  out.Bool("Ingress", spec.ingress());
  ObjectWriter(out.Key("ConfigFrom")).Text("Network", spec.network());
  out.Bool("ConfigOnly", false);
  out.Key("Containers") += "null";
  out.Texts("Options", network.driver_state().options());
  out.Texts("Labels", spec.annotations().labels());
}

template <class Fits>
bool AnyOf(const std::set<std::string>& wanted, Fits fits) {
  return wanted.empty() || std::ranges::any_of(wanted, fits);
}

// Those that exist on every engine belong to the engines.
bool IsPredefined(const pb::Network& network) {
  return network.spec().annotations().labels().contains(kPredefined);
}

// Those that people made on engines, as JSON objects with commas between them.
std::string LocalNetworks(Engines& engines, const Request& request) {
  Request custom = request;
  Json filters = base::ParseJson(request.Query("filters"));
  if (!filters.is_object()) filters = Json::object();
  if (!filters.contains("type")) filters["type"] = {"custom"};
  custom.query.erase("filters");
  custom.query.emplace("filters", base::WriteJson(filters));
  const auto all =
      AskAll(engines.Ready(), [&custom](const Engine&) { return QuestionOf(custom); }).get();
  std::string out;
  for (const auto& [engine, network] : ObjectsOf(engines, all)) {
    if (TextIn(network, "Scope") == "local")
      out += (out.empty() ? "" : ",") + base::WriteJson(network);
  }
  return out;
}

Result<Answer> ListNetworks(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const Filters filters,
                         Filters::Read(request.Query("filters"), {"id", "name", "driver", "label",
                                                                  "scope", "type", "dangling"}));
  SWARM_ASSIGN_OR_RETURN(const auto listed, List<Networks>(api.manager, {}));
  Answer out = All(
      listed->networks(),
      [&filters](const pb::Network& network) {
        const std::string& name = network.spec().annotations().name();
        return !IsPredefined(network) && filters.Fits("driver", DriverOf(network)) &&
               filters.Fits("scope", "swarm") && filters.Fits("type", "custom") &&
               filters.FitsLabels(network.spec().annotations().labels()) &&
               AnyOf(filters.Of("name"),
                     [&name](const auto& part) { return name.find(part) != name.npos; }) &&
               AnyOf(filters.Of("id"),
                     [&network](const auto& begin) { return network.id().starts_with(begin); });
      },
      WriteNetwork);
  const std::string local = api.engines->pooled() ? LocalNetworks(*api.engines, request) : "";
  if (local.empty()) return out;
  // Into the list: before its closing bracket.
  const std::size_t end = out.body.rfind(']');
  out.body.insert(end, (end > 1 ? "," : "") + local);
  return out;
}

// Asks the engine that has it where the cluster has no such network.
Result<Answer> OfEngine(Api& api, const Request& request, const std::string& name,
                        const Status& not_here) {
  if (not_here.code() != Code::kNotFound || !api.engines->pooled()) return not_here;
  return AskItsEngine(*api.engines, Thing::kNetwork, name, request, "/networks/");
}

Result<Answer> InspectNetwork(Api& api, const Request& request, const std::string& name) {
  const auto network = Find<Networks>(api.manager, name);
  if (!network.ok()) return OfEngine(api, request, name, network.status());
  std::string json;
  WriteNetwork(*network, json);
  return Whole(std::move(json));
}

constexpr Field kIpamDriver[] = {{"Driver", "name"}, {"Options", "options"}};
constexpr Field kIpamRange[] = {{"Subnet", "subnet"}, {"IPRange", "range"}, {"Gateway", "gateway"}};
constexpr Field kIpamWanted[] = {{"", "driver", Presence::kIfSet, kIpamDriver},
                                 {"Config", "configs", Presence::kIfSet, kIpamRange}};
constexpr Field kNetworkDriver[] = {{"Driver", "name"}, {"Options", "options"}};
constexpr Field kNetworkNames[] = {{"Name", "name"}, {"Labels", "labels"}};
constexpr Field kNetworkWanted[] = {{"", "annotations", Presence::kIfSet, kNetworkNames},
                                    {"", "driver_config", Presence::kIfSet, kNetworkDriver},
                                    {"IPAM", "ipam", Presence::kIfSet, kIpamWanted},
                                    {"EnableIPv6", "ipv6_enabled"},
                                    {"Internal", "internal"},
                                    {"Attachable", "attachable"},
                                    {"Ingress", "ingress"}};

Result<Answer> CreateNetwork(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  pb::CreateNetworkRequest create;
  pb::NetworkSpec* spec = create.mutable_spec();
  SWARM_RETURN_IF_ERROR(Read(body, kNetworkWanted, spec));
  const std::string& driver = spec->driver_config().name();
  const Json* scope = FindField(body, "Scope");
  const bool of_swarm = scope != nullptr && *scope == "swarm";
  if (api.engines->pooled() && !of_swarm && driver != "overlay") {
    return CreateNetworkSomewhere(api, request, body);
  }
  if (driver == "bridge" && !of_swarm) {
    return Status(Code::kInvalidArgument,
                  "network " + spec->annotations().name() +
                      ": a bridge belongs to one engine, and this is a cluster. Add --driver "
                      "overlay for a network between its nodes");
  }
  if (driver.empty()) spec->mutable_driver_config()->set_name("overlay");
  if (spec->ipam().driver().name().empty())
    spec->mutable_ipam()->mutable_driver()->set_name("default");
  const Json* like = FindField(body, "ConfigFrom");
  const Json* name = like != nullptr ? FindField(*like, "Network") : nullptr;
  if (name != nullptr && name->is_string() && *name != "") {
    spec->set_network(name->get<std::string>());
  }
  auto created = api.manager.Call<pb::CreateNetworkResponse>("CreateNetwork", create);
  if (!created.ok()) {
    const bool taken = created.status().message().starts_with("name conflicts");
    if (!taken) return created.status();
    return Status(Code::kAlreadyExists,
                  "network with name " + spec->annotations().name() + " already exists");
  }
  std::string json;
  {
    ObjectWriter object(json);
    object.Text("Id", (*created)->network().id());
    object.Text("Warning", "");
  }
  Answer answer = Whole(std::move(json));
  answer.status = 201;
  return answer;
}

Status RemoveById(Api& api, const std::string& id) {
  pb::RemoveNetworkRequest remove;
  remove.set_network_id(id);
  return api.manager.Call<pb::RemoveNetworkResponse>("RemoveNetwork", remove).status();
}

Result<Answer> RemoveNetwork(Api& api, const Request& request, const std::string& name) {
  const auto network = Find<Networks>(api.manager, name);
  if (!network.ok()) return OfEngine(api, request, name, network.status());
  // `docker stack rm` does not wait for the tasks that still use it.
  Status removed = RemoveById(api, network->id());
  for (int i = 0; i < kTries && removed.code() == Code::kFailedPrecondition; ++i) {
    const bool by_task = removed.message().find("in use by task") != std::string::npos;
    if (!by_task || !api.manager.Pause(kTryAgain)) break;
    removed = RemoveById(api, network->id());
  }
  SWARM_RETURN_IF_ERROR(removed);
  return Empty(204);
}

// Those that nobody uses: a manager refuses to remove others.
Result<Answer> PruneNetworks(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const Filters filters,
                         Filters::Read(request.Query("filters"), {"label", "label!", "until"}));
  Json whole = {{"NetworksDeleted", Json::array()}};
  if (api.engines->pooled()) {
    SWARM_ASSIGN_OR_RETURN(const Json local, AskEverywhere(api.engines->Ready(), request));
    Join(local, &whole);
  }
  if (filters.Has("label!") || filters.Has("until")) {
    return Status(Code::kUnimplemented, "only the filter label is possible here");
  }
  SWARM_ASSIGN_OR_RETURN(const auto listed, List<Networks>(api.manager, {}));
  for (const pb::Network& network : listed->networks()) {
    const bool fits = !IsPredefined(network) && !network.spec().ingress() &&
                      filters.FitsLabels(network.spec().annotations().labels());
    if (fits && RemoveById(api, network.id()).ok()) {
      whole["NetworksDeleted"].push_back(network.spec().annotations().name());
    }
  }
  return Whole(base::WriteJson(whole));
}

// `docker network connect` and `disconnect`: where the container is.
Result<Answer> ChangeMember(Api& api, const Request& request, const std::string& network) {
  SWARM_ASSIGN_OR_RETURN(Json body, BodyOf(request));
  SWARM_ASSIGN_OR_RETURN(const Found container,
                         FindOne(*api.engines, Thing::kContainer, TextIn(body, "Container")));
  body["Container"] = container.id;
  Request there = request;
  const std::string_view what = request.path.ends_with("/connect") ? "/connect" : "/disconnect";
  there.path = "/networks/" + PlaceOf(network).name + std::string(what);
  there.body = base::WriteJson(body);
  return container.engine->Pass(there, kLongPatience);
}

constexpr Route kOfNetworks[] = {
    {"GET", "/networks", "", ListNetworks, nullptr, Waits::kForEngines},
    {"POST", "/networks/create", "", CreateNetwork, nullptr, Waits::kForEngines},
    {"POST", "/networks/prune", "", PruneNetworks, nullptr, Waits::kLong},
    {"POST", "/networks/", "/connect", ChangeMember, nullptr, Waits::kLong},
    {"POST", "/networks/", "/disconnect", ChangeMember, nullptr, Waits::kLong},
    {"GET", "/networks/", "", InspectNetwork, nullptr, Waits::kForEngines},
    {"DELETE", "/networks/", "", RemoveNetwork, nullptr, Waits::kForEngines}};

}  // namespace

const Routes kNetworkRoutes = kOfNetworks;

}  // namespace swarm::dockerapi
