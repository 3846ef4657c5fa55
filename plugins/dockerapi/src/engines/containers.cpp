#include "engines/containers.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/json.h"
#include "engines/engine_inventory.h"
#include "engines/finder.h"
#include "engines/merge_replies.h"
#include "filters.h"

namespace swarm::dockerapi {
namespace {

// Returns the IP address of the engine's published ports, or "" if its host is not an IPv4 address.
std::string PublishedIpOf(const Engine& engine) {
  const std::string& host = engine.endpoint().address.host;
  return host.find_first_not_of("0123456789.") == host.npos ? host : "";
}

// The filters `before` and `since` name a container that only one engine knows. This filter
// compares the containers of the other engines with that container's creation time.
struct AgeFilter {
  std::string key;
  EnginePtr engine;
  std::int64_t created = 0;

  bool Fits(const Json& container, const EnginePtr& owner) const {
    const std::int64_t other = NumberIn(container, "Created");
    return owner == engine || (key == "before" ? other < created : other > created);
  }
};

// Reads `before` and `since`. Also replaces their container names in `*for_engines` by IDs.
Async<Result<std::vector<AgeFilter>>> ReadAgeFilters(Engines& engines, const Filters& filters,
                                                     Json* for_engines) {
  static constexpr const char* kKeys[] = {"before", "since"};
  std::vector<AgeFilter> out;
  for (const char* key : kKeys) {
    for (const std::string& name : filters.Of(key)) {
      SWARM_CO_ASSIGN_OR_RETURN(const Located found,
                                co_await Locate(engines, EngineObject::kContainer, name));
      // Engines take lists or maps of values, but not both at once.
      Json& values = (*for_engines)[key];
      values = values.is_object() ? Json{{found.id, true}} : Json::array({found.id});
      Request list = MakeRequest("GET", "/containers/json");
      list.query = {{"all", "1"}, {"filters", engine::Filters({{"id", {found.id}}})}};
      const auto asked = FanOut(engines.scope(), {found.engine}, list, QuickTimeout(engines));
      const EngineReplies replies = co_await asked;
      SWARM_CO_ASSIGN_OR_RETURN(const auto listed, ListIn(replies.front()));
      if (!listed.empty()) out.push_back({key, found.engine, NumberIn(listed.front(), "Created")});
    }
  }
  co_return out;
}

Request ListRequestFor(const EnginePtr& engine, Request request, Json filters,
                       const std::vector<AgeFilter>& ages) {
  for (const AgeFilter& age : ages) {
    if (age.engine == engine) continue;
    filters.erase(age.key);
    if (request.query.erase("limit") > 0) request.query.emplace("all", "1");
  }
  filters.erase("node");
  request.query.erase("filters");
  if (!filters.empty()) request.query.emplace("filters", base::WriteJson(filters));
  return request;
}

// Adds the name "/ENGINE/NAME". Clients show the plain name, and with --no-trunc both names.
void AddEngineToListed(const Engines& engines, const Engine& engine, bool name_is_unique,
                       Json* container) {
  const std::string qualified = "/" + engines.NameOf(engine) + "/" + ListedName(*container);
  Json& names = (*container)["Names"];
  if (!name_is_unique || !names.is_array()) names = Json::array();
  names.push_back(qualified);
  const std::string ip = PublishedIpOf(engine);
  const auto ports = container->find("Ports");
  if (ip.empty() || ports == container->end() || !ports->is_array()) return;
  for (Json& port : *ports) {
    if (TextIn(port, "IP") == "0.0.0.0") port["IP"] = ip;
  }
}

Result<Response> MergeContainerLists(const Engines& engines, const Request& request,
                                     const EngineReplies& replies,
                                     const std::vector<AgeFilter>& ages) {
  std::vector<Json> containers;
  std::map<std::string, const Engine*> owners;  // by container ID
  std::map<std::string, int> counts;            // how many containers have each name
  std::vector<std::string> failures;
  for (const EngineReply& one : replies) {
    if (one.reply.http_status / 100 == 4) return FirstRefusal({one});
    auto listed = ListIn(one);
    if (!listed.ok()) {
      failures.push_back(listed.status().message());
      continue;
    }
    for (Json& container : *listed) {
      const auto fits = [&](const AgeFilter& age) { return age.Fits(container, one.engine); };
      if (!std::ranges::all_of(ages, fits)) continue;
      ++counts[ListedName(container)];
      owners.emplace(TextIn(container, "Id"), one.engine.get());
      containers.push_back(std::move(container));
    }
  }
  if (failures.size() == replies.size()) return NoEngineAnswers(engines, std::move(failures));
  SortByAge(&containers);
  const int limit = std::atoi(std::string(request.Query("limit")).c_str());
  if (limit > 0) containers.resize(std::min(containers.size(), static_cast<std::size_t>(limit)));
  for (Json& container : containers) {
    AddEngineToListed(engines, *owners.at(TextIn(container, "Id")),
                      counts[ListedName(container)] == 1, &container);
  }
  return JsonResponse(base::WriteJson(Json(std::move(containers))));
}

// Replaces the host IP 0.0.0.0 by `ip`. It edits the JSON text to keep the engine's field order.
// Engines write JSON without spaces, and put the actual ports after the configured ports.
std::string WithPublishedIp(std::string_view json, const std::string& ip) {
  constexpr std::string_view kAny = R"("HostIp":"0.0.0.0")";
  std::string out;
  std::size_t copied = 0;
  for (std::size_t at = json.find(R"("NetworkSettings":{)");
       !ip.empty() && (at = json.find(kAny, at)) != json.npos; at = copied) {
    out.append(json.substr(copied, at - copied)).append(R"("HostIp":")").append(ip) += '"';
    copied = at + kAny.size();
  }
  return out.append(json.substr(copied));
}

}  // namespace

AsyncResponse ListPoolContainers(Engines& engines, const Request& request) {
  const std::string_view text = request.Query("filters");
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, Filters::Read(text, {}));
  Json for_engines = base::ParseJson(text);
  if (!for_engines.is_object()) for_engines = Json::object();
  SWARM_CO_ASSIGN_OR_RETURN(const auto ages,
                            co_await ReadAgeFilters(engines, filters, &for_engines));
  const Duration timeout = QueryFlag(request, "size") ? kLongTimeout : QuickTimeout(engines);
  std::vector<Future<EngineReplies>> calls;
  for (const EnginePtr& engine : engines.Ready()) {
    if (!filters.Fits("node", engine->name()) && !filters.Fits("node", engine->node_id())) continue;
    calls.push_back(FanOut(engines.scope(), {engine},
                           ListRequestFor(engine, request, for_engines, ages), timeout));
  }
  if (calls.empty() && filters.Has("node")) co_return JsonResponse("[]");
  EngineReplies replies;
  for (const Future<EngineReplies>& call : calls) {
    EngineReplies one = co_await call;
    replies.push_back(std::move(one.front()));
  }
  co_return MergeContainerLists(engines, request, replies, ages);
}

AsyncResponse InspectPoolContainer(Engines& engines, const Request& request,
                                   const std::string& name) {
  SWARM_CO_ASSIGN_OR_RETURN(Located found,
                            co_await Locate(engines, EngineObject::kContainer, name));
  Engine& engine = *found.engine;
  if (QueryFlag(request, "size")) {
    Request by_id = request;
    by_id.path = "/containers/" + found.id + "/json";
    SWARM_CO_ASSIGN_OR_RETURN(Response with_size, co_await engine.Forward(by_id));
    if (with_size.status >= 400) co_return with_size;
    if (TextIn(base::ParseJson(with_size.body), "Id") == found.id) {
      found.json = std::move(with_size.body);
    }
  }
  const std::string ip = PublishedIpOf(engine);
  const Json node = {{"ID", engine.node_id()},
                     {"Name", engines.NameOf(engine)},
                     {"Addr", engine.address()},
                     {"IP", ip}};
  // The text is a non-empty object, so replace its closing brace by one more field.
  found.json.resize(found.json.rfind('}'));
  co_return JsonResponse(WithPublishedIp(found.json, ip) + R"(,"Node":)" + base::WriteJson(node) +
                         "}");
}

}  // namespace swarm::dockerapi
