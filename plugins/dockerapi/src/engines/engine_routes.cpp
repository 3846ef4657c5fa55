// The routes for engine requests that cannot be tunnelled, because this node has to read the body
// or merge the responses of several engines.
#include <utility>

#include "base/json.h"
#include "engines/containers.h"
#include "engines/creation.h"
#include "engines/engine_api.h"
#include "engines/finder.h"
#include "engines/images.h"
#include "engines/merge_replies.h"

namespace swarm::dockerapi {
namespace {

// Sends the request to the engine that has the object, with its ID in place of its name.
AsyncResponse ForwardToOwner(Engines& engines, EngineObject kind, const Request& request) {
  const std::string prefix = request.path.substr(0, request.path.find('/', 1) + 1);
  ObjectPath path = SplitPath(request, prefix);
  // The paths of networks and volumes have no suffix such as "/json", so a slash is part of the
  // name, as in "db7/data" (the volume "data" on the engine "db7").
  if (kind != EngineObject::kContainer) path = {request.path.substr(prefix.size()), ""};
  SWARM_CO_ASSIGN_OR_RETURN(const Located found, co_await Locate(engines, kind, path.object));
  Request by_id = request;
  by_id.path = prefix + found.id + path.action;
  co_return co_await found.engine->Forward(by_id);
}

// `docker network connect` and `disconnect` go to the engine of the container.
AsyncResponse ForwardEndpointChange(Engines& engines, const Request& request) {
  SWARM_CO_ASSIGN_OR_RETURN(Json body, BodyOf(request));
  const std::string name = TextIn(body, "Container");
  SWARM_CO_ASSIGN_OR_RETURN(const Located container,
                            co_await Locate(engines, EngineObject::kContainer, name));
  body["Container"] = container.id;
  const ObjectPath path = SplitPath(request, "/networks/");
  Request changed = request;
  changed.path = "/networks/" + SplitName(path.object).name + path.action;
  changed.body = base::WriteJson(body);
  co_return co_await container.engine->Forward(changed);
}

AsyncResponse ForwardForContainer(Engines& engines, const Request& request) {
  if (request.path == "/containers/json") co_return co_await ListPoolContainers(engines, request);
  const ObjectPath path = SplitPath(request, "/containers/");
  if (path.action == "/json") {
    co_return co_await InspectPoolContainer(engines, request, path.object);
  }
  // An engine checks the new name only against its own containers, so check the whole pool here.
  if (path.action == "/rename") {
    const std::string name(request.Query("name"));
    const auto taken = co_await LocateAll(engines, EngineObject::kContainer, name);
    if (taken.ok() && taken->front().name == SplitName(name).name) {
      co_return ContainerNameIsTaken(name, taken->front().id);
    }
  }
  co_return co_await ForwardToOwner(engines, EngineObject::kContainer, request);
}

AsyncResponse ForwardCall(Api& api, const Call& call) { return ForwardToEngine(api, call.request); }

AsyncResponse PrunePool(Api& api, const Call& call) {
  Json whole = Json::object();
  SWARM_CO_RETURN_IF_ERROR(co_await MergeFromEngines(api.engines, call.request, &whole));
  co_return JsonResponse(base::WriteJson(whole));
}

AsyncResponse ListPoolPlugins(Api& api, const Call& call) {
  const EngineReplies replies = co_await FanOut(api.engines, call.request);
  Json all = Json::array();
  SWARM_CO_RETURN_IF_ERROR(MergeReplies(api.engines, replies, &all));
  co_return JsonResponse(base::WriteJson(all));
}

}  // namespace

AsyncResponse ForwardToEngine(Api& api, const Request& request) {
  Engines& engines = api.engines;
  const std::string& path = request.path;
  const bool posts = request.method == "POST";
  if (!engines.any()) co_return Status(Code::kNotFound, "this node has no engine");
  api.needs_record |= request.method != "GET" && request.method != "HEAD";
  if (posts && path == "/containers/create") co_return co_await CreateContainer(api, request);
  if (!engines.pooled()) co_return co_await engines.own()->Forward(request);
  if (path.starts_with("/containers/")) co_return co_await ForwardForContainer(engines, request);
  if (posts && (path == "/networks/create" || path == "/volumes/create")) {
    co_return co_await CreateInPool(api, request);
  }
  if (IsForEngines(request)) co_return co_await ForwardEndpointChange(engines, request);
  const EngineObject kind =
      path.starts_with("/networks/") ? EngineObject::kNetwork : EngineObject::kVolume;
  co_return co_await ForwardToOwner(engines, kind, request);
}

Routes EngineRoutes() {
  constexpr auto kAny = [](const Api& api) { return api.engines.any(); };
  constexpr auto kPooled = [](const Api& api) { return api.engines.pooled(); };
  constexpr auto kPooledWithPolicy = [](const Api& api) {
    return api.policy && api.engines.pooled();
  };
  static constexpr Route kRoutes[] = {
      {"POST", "/containers/create", ForwardCall, Needs::kAnyNode, kAny},
      {"GET", "/containers/json", ForwardCall, Needs::kAnyNode, kPooled},
      {"GET", "/containers/{}/json", ForwardCall, Needs::kAnyNode, kPooled},
      {"POST", "/containers/{}/rename", ForwardCall, Needs::kAnyNode, kPooled},
      {"POST", "/containers/{}/exec", ForwardCall, Needs::kAnyNode, kPooledWithPolicy},
      {"POST", "/networks/{}/connect", ForwardCall, Needs::kAnyNode, kPooled},
      {"POST", "/networks/{}/disconnect", ForwardCall, Needs::kAnyNode, kPooled},
      {"POST", "/containers/prune", PrunePool, Needs::kAnyNode, kPooled},
      {"POST", "/images/prune", PrunePool, Needs::kAnyNode, kPooled},
      {"POST", "/build/prune", PrunePool, Needs::kAnyNode, kPooled},
      {"GET", "/images/json", ListPoolImages, Needs::kAnyNode, kPooled},
      {"POST", "/images/{}/tag", ChangePoolImage, Needs::kAnyNode, kPooled},
      {"DELETE", "/images/{}", ChangePoolImage, Needs::kAnyNode, kPooled},
      {"GET", "/plugins", ListPoolPlugins, Needs::kAnyNode, kPooled}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
