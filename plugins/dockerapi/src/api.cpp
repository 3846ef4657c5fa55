#include "api.h"

#include <exception>
#include <utility>

#include "engines/engines.h"

namespace swarm::dockerapi {
namespace {

std::vector<const Route*> JoinRoutes() {
  std::vector<Routes> tables = SwarmRoutes();
  tables.insert(tables.begin(),
                {AttachRoutes(), EngineRoutes(), MembershipRoutes(), RegistryRoutes()});
  std::vector<const Route*> all;
  for (const Routes routes : tables) {
    for (const Route& route : routes) all.push_back(&route);
  }
  return all;
}

Status NoRoute(const Api& api, const Request& request) {
  if (!IsForEngines(request) || api.engines.any()) return {Code::kNotFound, "page not found"};
  return {Code::kNotFound,
          "this node has no engine for containers and images. Set engine of the plugin dockerapi, "
          "and restart it, or add engines to a manager with `swarmctl engine add`"};
}

AsyncResponse RunRoute(Api& api, const std::shared_ptr<Exchange>& exchange) {
  Call call{exchange->request(), exchange, ""};
  const Route* route = FindRoute(api, call.request, &call.object);
  if (route == nullptr) co_return NoRoute(api, call.request);
  if (route->needs == Needs::kManager && !api.manager.active()) co_return NotManager(api);
  co_return co_await route->handler(api, call);
}

Async<Status> ServeExchange(Api& api, std::shared_ptr<Exchange> exchange) {
  Response response;
  try {
    Result<Response> result = co_await RunRoute(api, exchange);
    response = result.ok() ? *std::move(result) : ErrorResponse(result.status());
  } catch (const std::exception& exception) {
    response = ErrorResponse(500, std::string(kInternalError) + exception.what());
  }
  if (response.status != Streamed().status) exchange->Reply(WithApiHeaders(std::move(response)));
  co_return Status::Ok();
}

}  // namespace

bool RouteFits(const Route& route, const Request& request, std::string* object) {
  const std::string_view path = request.path;
  if (request.method != route.method && (request.method != "HEAD" || route.method != "GET")) {
    return false;
  }
  const std::size_t gap = route.pattern.find("{}");
  if (gap == std::string_view::npos) return path == route.pattern;
  const std::string_view after = route.pattern.substr(gap + 2);
  if (path.size() <= gap + after.size()) return false;
  if (!path.starts_with(route.pattern.substr(0, gap)) || !path.ends_with(after)) return false;
  *object = path.substr(gap, path.size() - gap - after.size());
  return true;
}

const Route* FindRoute(const Api& api, const Request& request, std::string* object,
                       const Route* after) {
  static const std::vector<const Route*> kAll = JoinRoutes();
  for (const Route* route : kAll) {
    if (after != nullptr) {
      if (route == after) after = nullptr;
      continue;
    }
    object->clear();
    if (RouteFits(*route, request, object) && (route->applies == nullptr || route->applies(api))) {
      return route;
    }
  }
  return nullptr;
}

void Serve(Api& api, std::shared_ptr<Exchange> exchange) {
  api.scope.Spawn(ServeExchange(api, std::move(exchange)));
}

Status NotManager(const Api& api) {
  const auto words = [&api] {
    switch (api.membership.Look().standing) {
      case Standing::kOutside:
        return "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm "
               "join\" to connect this node to swarm and try again.";
      case Standing::kLocked:
        return "This node is locked: unlock it with \"docker swarm unlock\" and try again.";
      case Standing::kEntering:
        return "This node is starting: try again in a moment.";
      case Standing::kWorker:
        return "This node is not a swarm manager. Ask a manager, or let one promote this node "
               "with \"docker node promote\".";
      default:
        return "This manager is starting: try again in a moment.";
    }
  };
  return {Code::kUnavailable, words()};
}

}  // namespace swarm::dockerapi
