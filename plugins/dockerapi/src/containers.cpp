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
    std::vector<std::string> failures;
    for (const Said& said : all) {
      const int status = said.reply.http_status;
      if (status >= 400 && status < 500) return RefusalOf({said});
      auto listed = ListIn(said);
      if (!listed.ok()) {
        failures.push_back(listed.status().message());
        continue;
      }
      for (Json& one : *listed) {
        if (!Fits(one, *said.engine)) continue;
        names.Count(NameIn(one));
        found.push_back(std::move(one));
        engines_of_.emplace(TextIn(found.back(), "Id"), said.engine);
      }
    }
    if (failures.size() == all.size() && (!all.empty() || !by_node_)) {
      return NoEngineAnswers(failures, engines_.Others());
    }
    SortByAge(&found);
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
    by_node_ = filters.Has("node");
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
        const auto said =
            AskAll({found.engine}, [&one](const Engine&) { return QuestionOf(one); }).get();
        SWARM_ASSIGN_OR_RETURN(const auto listed, ListIn(said.front()));
        if (listed.empty()) continue;
        limits_.push_back({filter, found.engine, NumberIn(listed.front(), "Created")});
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
    const auto created = NumberIn(container, "Created");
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
  bool by_node_ = false;  // the client has chosen among the engines
  Json filters_;
  std::vector<Limit> limits_;
  std::map<std::string, EnginePtr> engines_of_;  // by container
};

Result<Answer> ListContainers(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const Json all, Listing(*api.engines, request).Make());
  return Whole(base::WriteJson(all));
}

// Edits the text, because people read it in the engine's order. Engines write it without spaces,
// and these ports behind those that the container was configured with.
std::string WithPortsAt(std::string_view about, const std::string& ip) {
  constexpr std::string_view kAny = R"("HostIp":"0.0.0.0")";
  std::string out;
  std::size_t copied = 0;
  for (std::size_t at = about.find(R"("NetworkSettings":{)");
       !ip.empty() && (at = about.find(kAny, at)) != about.npos; at = copied) {
    out.append(about.substr(copied, at - copied)).append(R"("HostIp":")").append(ip) += '"';
    copied = at + kAny.size();
  }
  return out.append(about.substr(copied));
}

Result<Answer> InspectContainer(Api& api, const Request& request, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const Found found, FindOne(*api.engines, Thing::kContainer, name));
  std::string body = found.about;
  if (request.Switch("size")) {
    Request with_size = request;
    with_size.path = "/containers/" + found.id + "/json";
    auto said =
        AskAll({found.engine}, [&with_size](const Engine&) { return QuestionOf(with_size); },
               {kLongPatience, {}})
            .get();
    if (!said.front().reply.ok()) return AnswerOf(std::move(said.front().reply));
    SWARM_ASSIGN_OR_RETURN(const Json about, ObjectIn(said.front()));
    if (!about.empty()) body = std::move(said.front().reply.body);
  }
  const Engine& engine = *found.engine;
  const std::string ip = IpOf(engine);
  const Json node = {{"ID", engine.node_id()},
                     {"Name", api.engines->NameOf(engine)},
                     {"Addr", engine.address()},
                     {"IP", ip}};
  // It is an object with fields, whose end this replaces.
  body.resize(body.rfind('}'));
  return Whole(WithPortsAt(body, ip) + R"(,"Node":)" + base::WriteJson(node) + "}");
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
  SWARM_ASSIGN_OR_RETURN(const Json removed, AskEverywhere(*api.engines, request));
  return Whole(base::WriteJson(removed));
}

constexpr Route kOfContainers[] = {
    {"GET", "/containers/json", "", ListContainers, nullptr, Waits::kForEngines},
    {"POST", "/containers/create", "", CreateContainer, nullptr, Waits::kLong},
    {"POST", "/containers/prune", "", Prune, nullptr, Waits::kLong},
    {"POST", "/images/prune", "", Prune, nullptr, Waits::kLong},
    {"POST", "/build/prune", "", Prune, nullptr, Waits::kLong},
    {"GET", "/containers/", "/json", InspectContainer, nullptr, Waits::kForEngines},
    {"POST", "/containers/", "/rename", RenameContainer, nullptr, Waits::kForEngines}};

}  // namespace

const Routes kContainerRoutes = kOfContainers;

}  // namespace swarm::dockerapi
