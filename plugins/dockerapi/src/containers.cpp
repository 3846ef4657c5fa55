// /containers of several engines: what is about all of them, or needs more than their own answer.
#include <algorithm>

#include "answers.h"
#include "api.h"
#include "base/json.h"
#include "creation.h"
#include "everywhere.h"
#include "filters.h"

namespace swarm::dockerapi {
namespace {

constexpr const char* kAnyAddress = "0.0.0.0";

// Where others reach the engine's published ports; empty if its address does not say.
std::string IpOf(const Engine& engine) {
  const std::string& host = engine.way().address.host;
  return host.find_first_not_of("0123456789.") == host.npos ? host : "";
}

// The filters `before` and `since` name a container, which only one engine knows.
struct Limit {
  std::string filter;
  EnginePtr engine;
  std::int64_t created = 0;
};

class Listing {
 public:
  Listing(Engines& engines, const Request& request) : engines_(engines), request_(request) {}

  Result<Json> Make() {
    SWARM_RETURN_IF_ERROR(ReadFilters());
    // Sizes take an engine long.
    const Survey survey{request_.Switch("size") ? kLongPatience : Survey().patience, {}};
    const auto all =
        AskAll(
            asked_, [this](const Engine& engine) { return QuestionFor(engine); }, survey)
            .get();
    std::vector<Json> found;
    Names names;
    for (const Said& said : all) {
      const int status = said.reply.http_status;
      if (status >= 400 && status < 500) return RefusalOf({said});
      for (Json& one : ListIn(said)) {
        if (!Fits(one, *said.engine)) continue;
        names.Count(NameIn(one));
        found.push_back(std::move(one));
        engines_of_.emplace(TextIn(found.back(), "Id"), said.engine);
      }
    }
    std::stable_sort(found.begin(), found.end(), [](const Json& a, const Json& b) {
      return a.value("Created", std::int64_t{0}) > b.value("Created", std::int64_t{0});
    });
    const int most = std::atoi(std::string(request_.Query("limit")).c_str());
    if (most > 0 && found.size() > static_cast<std::size_t>(most)) {
      found.resize(static_cast<std::size_t>(most));
    }
    Json out = Json::array();
    for (Json& one : found) {
      Describe(names, &one);
      out.push_back(std::move(one));
    }
    return out;
  }

 private:
  // "web" of ["/proxy/alias","/web"].
  static std::string NameIn(const Json& container) {
    const Json* names = FindField(container, "Names");
    if (names == nullptr) return "";
    for (const Json& name : *names) {
      const std::string text = name.is_string() ? name.get<std::string>() : "";
      if (text.rfind('/') == 0) return text.substr(1);
    }
    return "";
  }

  Status ReadFilters() {
    const std::string_view text = request_.Query("filters");
    SWARM_ASSIGN_OR_RETURN(const Filters filters, Filters::Read(text, {}));
    filters_ = text.empty() ? Json::object() : base::ParseJson(text);
    filters_.erase("node");
    for (const EnginePtr& engine : engines_.Ready()) {
      if (filters.Fits("node", engine->name()) || filters.Fits("node", engine->node_id())) {
        asked_.push_back(engine);
      }
    }
    for (const char* filter : {"before", "since"}) {
      for (const std::string& name : filters.Of(filter)) {
        SWARM_ASSIGN_OR_RETURN(const Found found, FindOne(engines_, Thing::kContainer, name));
        filters_[filter] = Json::array({found.id});
        Request one;
        one.method = "GET";
        one.path = "/containers/json";
        one.query = {{"all", "1"}, {"filters", base::WriteJson(Json{{"id", {found.id}}})}};
        SWARM_ASSIGN_OR_RETURN(const Json listed, AskEverywhere({found.engine}, one));
        if (listed.empty()) continue;
        limits_.push_back({filter, found.engine, listed[0].value("Created", std::int64_t{0})});
      }
    }
    return Status::Ok();
  }

  engine::Request QuestionFor(const Engine& engine) const {
    Request request = request_;
    Json filters = filters_;
    for (const Limit& limit : limits_) {
      if (limit.engine.get() == &engine) continue;
      filters.erase(limit.filter);
      if (request.query.erase("limit") > 0) request.query.emplace("all", "1");
    }
    request.query.erase("filters");
    if (!filters.empty()) request.query.emplace("filters", base::WriteJson(filters));
    return QuestionOf(request);
  }

  bool Fits(const Json& container, const Engine& engine) const {
    const auto created = container.value("Created", std::int64_t{0});
    return std::all_of(limits_.begin(), limits_.end(), [&](const Limit& limit) {
      if (limit.engine.get() == &engine) return true;
      return limit.filter == "before" ? created < limit.created : created > limit.created;
    });
  }

  // Names it so that clients can name it too, and says where its ports are.
  void Describe(const Names& names, Json* container) {
    const Engine& engine = *engines_of_.at(TextIn(*container, "Id"));
    const std::string name = NameIn(*container);
    const std::string place = "/" + engines_.NameOf(engine) + "/" + name;
    Json& all = (*container)["Names"];
    // Clients show the one without an engine, and the other one with --no-trunc.
    if (!names.IsOnlyOne(name) || !all.is_array()) all = Json::array();
    all.push_back(place);
    const std::string ip = IpOf(engine);
    const auto ports = container->find("Ports");
    if (ip.empty() || ports == container->end() || !ports->is_array()) return;
    for (Json& port : *ports) {
      if (TextIn(port, "IP") == kAnyAddress) port["IP"] = ip;
    }
  }

  Engines& engines_;
  const Request& request_;
  std::vector<EnginePtr> asked_;
  Json filters_;
  std::vector<Limit> limits_;
  std::map<std::string, EnginePtr> engines_of_;  // by container
};

Result<Answer> ListContainers(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const Json all, Listing(*api.engines, request).Make());
  return Whole(base::WriteJson(all));
}

Result<Answer> InspectContainer(Api& api, const Request& request, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const Found found, FindOne(*api.engines, Thing::kContainer, name));
  std::string body = found.about;
  if (request.Switch("size")) {
    Request with_size = request;
    with_size.path = "/containers/" + found.id + "/json";
    SWARM_ASSIGN_OR_RETURN(Answer answer, found.engine->Pass(with_size, kLongPatience));
    if (answer.status != 200) return answer;
    body = std::move(answer.body);
  }
  if (!base::ParseJson(body).is_object()) return Whole(body);
  // People read it in the engine's order.
  auto about = nlohmann::ordered_json::parse(body, nullptr, false);
  const Engine& engine = *found.engine;
  const std::string ip = IpOf(engine);
  about["Node"] = {{"ID", engine.node_id()},
                   {"Name", api.engines->NameOf(engine)},
                   {"Addr", engine.address()},
                   {"IP", ip}};
  const auto settings = about.find("NetworkSettings");
  if (!ip.empty() && settings != about.end() && settings->is_object() &&
      settings->contains("Ports")) {
    for (auto& bindings : (*settings)["Ports"]) {
      if (!bindings.is_array()) continue;
      for (auto& binding : bindings) {
        if (binding.value("HostIp", "") == kAnyAddress) binding["HostIp"] = ip;
      }
    }
  }
  return Whole(about.dump());
}

Result<Answer> RenameContainer(Api& api, const Request& request, const std::string& name) {
  const std::string wanted(request.Query("name"));
  const auto taken = FindAll(*api.engines, Thing::kContainer, wanted);
  if (taken.ok() && taken->front().name == PlaceOf(wanted).name) {
    return NameIsTaken(wanted, taken->front().id);
  }
  return AskItsEngine(*api.engines, Thing::kContainer, name, request, "/containers/", "/rename");
}

Result<Answer> Prune(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const Json removed, AskEverywhere(api.engines->Ready(), request));
  return Whole(base::WriteJson(removed));
}

constexpr Route kOfContainers[] = {
    {"GET", "/containers/json", "", ListContainers},
    {"POST", "/containers/create", "", CreateContainer, nullptr, true},
    {"POST", "/containers/prune", "", Prune, nullptr, true},
    {"POST", "/images/prune", "", Prune, nullptr, true},
    {"POST", "/build/prune", "", Prune, nullptr, true},
    {"GET", "/containers/", "/json", InspectContainer},
    {"POST", "/containers/", "/rename", RenameContainer}};

}  // namespace

const Routes kContainerRoutes = kOfContainers;

}  // namespace swarm::dockerapi
