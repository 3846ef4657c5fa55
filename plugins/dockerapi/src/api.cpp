#include "api.h"

#include <chrono>
#include <exception>
#include <optional>
#include <utility>

#include "engines/engine_api.h"
#include "engines/no_engine.h"
#include "rights/client.h"
#include "rights/pool_policy.h"
#include "rights/records.h"
#include "rights/route_rules.h"
#include "tasks/compose_names.h"
#include "tasks/exec.h"
#include "tasks/hostnames.h"
#include "tasks/task_container.h"

namespace swarm::dockerapi {
namespace {

std::vector<const Route*> JoinRoutes() {
  std::vector<Routes> tables = SwarmRoutes();
  tables.insert(tables.begin(), {ContainerListRoutes(), AttachRoutes(), EngineRoutes(),
                                 ImageRoutes(), MembershipRoutes(), RegistryRoutes()});
  std::vector<const Route*> all;
  for (const Routes routes : tables) {
    for (const Route& route : routes) all.push_back(&route);
  }
  return all;
}

const Route* FindTaskRoute(const Api& api, const Request& request, std::string* object) {
  if (!ShowsTasks(api)) return nullptr;
  for (const Route& route : TaskContainerRoutes()) {
    if (RouteFits(route, request, object)) return &route;
  }
  return nullptr;
}

Status NoRoute(const Api& api, const Request& request) {
  if (!IsForEngines(request) || api.engines.any()) return {Code::kNotFound, "page not found"};
  return NoEngineFor(request);
}

AsyncResponse RunHandler(Api& api, const Route& route, const Call& call) {
  if (route.needs == Needs::kManager && !api.manager.active()) co_return NotManager(api);
  co_return co_await route.handler(api, call);
}

// Returns whether the engines lack the container. `target` is where they would route the request.
Async<bool> EnginesLackContainer(Api& api, const RouteTarget& target,
                                 const std::string& container) {
  if (target.refusal) co_return target.refusal->status == 404;
  if (!api.engines.only_own()) co_return false;
  const Request inspect = MakeRequest("GET", "/containers/" + container + "/json");
  const Duration timeout = std::chrono::seconds(3);
  const engine::Reply reply = co_await api.engines.own()->Send(inspect, timeout);
  co_return reply.http_status == 404 || reply.http_status == 0;
}

// Returns the engines' response, unless they lack the container or cannot be reached for a GET. In
// those cases, answers with the task route, if a task has a container of that name.
AsyncResponse OrTaskContainer(Api& api, const Call& asked, Result<Response> engine_response) {
  Call call = asked;
  const bool missing = engine_response.ok() ? engine_response->status == 404
                                            : engine_response.status().code() == Code::kNotFound;
  const bool unreachable =
      engine_response.status().code() == Code::kUnavailable && call.request.method == "GET";
  const Route* route = FindTaskRoute(api, call.request, &call.object);
  if (route == nullptr || (!missing && !unreachable)) co_return engine_response;
  const auto container = co_await FindTaskContainer(api, call.object);
  if (!container.ok()) co_return engine_response;
  api.needs_record = false;
  co_return co_await route->handler(api, call);
}

AsyncResponse RunRoute(Api& api, const std::shared_ptr<Exchange>& exchange) {
  std::optional<Request> by_id = WithIdsForHostnames(api, exchange->request());
  if (!by_id) {
    const auto named = co_await FindContainerByComposeName(api, exchange->request());
    if (named) by_id = WithIdInPath(exchange->request(), *named);
  }
  const Request& sent = by_id ? *by_id : exchange->request();
  std::string object;
  const Route* route = FindRoute(api, sent, &object);
  const bool is_task_route = route == nullptr;
  if (is_task_route) route = FindTaskRoute(api, sent, &object);
  const Status allowed = CheckRight(api.caller, sent, route);
  const Result<std::optional<Request>> checked =
      allowed.ok() && !is_task_route ? CheckPoolPolicy(api, sent) : std::optional<Request>();
  const Status refusal = allowed.ok() ? checked.status() : allowed;
  api.needs_record = refusal.code() == Code::kPermissionDenied;
  if (!refusal.ok()) co_return refusal;
  if (route == nullptr) co_return NoRoute(api, sent);
  const Call call{*checked ? **checked : sent, exchange, object};
  if (is_task_route) co_return co_await route->handler(api, call);
  api.needs_record = BypassesRpcTable(sent);
  Result<Response> response = co_await RunHandler(api, *route, call);
  if (!sent.path.starts_with("/containers/")) co_return response;
  co_return co_await OrTaskContainer(api, call, std::move(response));
}

Async<Status> ServeExchange(const Api& shared, std::shared_ptr<Exchange> exchange) {
  Api api = ApiFor(shared, exchange->request());
  Response response;
  try {
    Result<Response> result = co_await RunRoute(api, exchange);
    response = result.ok() ? *std::move(result) : ErrorResponse(result.status());
  } catch (const std::exception& exception) {
    response = ErrorResponse(500, std::string(kInternalError) + exception.what());
  }
  if (api.needs_record) RecordRequest(api.recorder, api.caller, exchange->request(), response);
  if (response.status != Streamed().status) exchange->Reply(WithApiHeaders(std::move(response)));
  co_return Status::Ok();
}

http::Route ToHandler(bool stream_body) { return {.stream_body = stream_body}; }

// Returns the route to `target`, or the policy's refusal. Audits the outcome of a change.
http::Route ToEngines(const Api& api, const Request& head, RouteTarget target) {
  const Status allowed = CheckPoolPolicyOfHead(api, head);
  if (!allowed.ok()) target.refusal = WithApiHeaders(ErrorResponse(allowed));
  http::Route route = ToRoute(std::move(target));
  if (BypassesRpcTable(head)) RecordRoute(api.recorder, api.caller, head, &route);
  return route;
}

}  // namespace

std::vector<const Route*> AllRoutes() {
  std::vector<const Route*> all = JoinRoutes();
  for (const Route& route : TaskContainerRoutes()) all.push_back(&route);
  return all;
}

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

AsyncResponse PassToRouteAfter(Api& api, const Call& call, const Route& after) {
  Call next{call.request, call.exchange, ""};
  const Route* route = FindRoute(api, call.request, &next.object, &after);
  if (route == nullptr) co_return co_await ForwardToEngine(api, call.request);
  co_return co_await RunHandler(api, *route, next);
}

Async<http::Route> RouteByHead(const Api& shared, const Request& head) {
  Api api = ApiFor(shared, head);
  std::string object;
  if (const Route* route = FindRoute(api, head, &object)) co_return ToHandler(route->streams_body);
  const Route* task_route = FindTaskRoute(api, head, &object);
  // Do not buffer the body just to refuse the request: the body may be a whole image.
  const bool stream_body = task_route == nullptr || task_route->streams_body;
  const bool of_exec = head.path.starts_with("/exec/");
  if (!api.engines.any() || (task_route != nullptr && of_exec && api.execs.Has(object))) {
    co_return ToHandler(stream_body);
  }
  std::optional<TaskContainer> heir = FindContainerByHostnameInPath(api, head);
  if (!heir) heir = co_await FindContainerByComposeName(api, head);
  if (heir && ShownTasks(api).Contains(*heir->task)) co_return ToHandler(stream_body);
  const auto by_id = heir ? std::optional(WithIdInPath(head, *heir)) : std::nullopt;
  const Request& asked = by_id ? *by_id : head;
  RouteTarget target = co_await api.engines.TargetFor(asked);
  if (by_id) {
    target.target = EscapedTarget(asked);
    co_return ToEngines(api, head, std::move(target));
  }
  if (task_route != nullptr && !of_exec && MayNameTaskContainer(object)) {
    // Ask the engines first, so that requests for their containers work without a leader.
    const bool lacking = co_await EnginesLackContainer(api, target, object);
    if (lacking) {
      const auto container = co_await FindTaskContainer(api, object);
      if (container.ok()) co_return ToHandler(stream_body);
    }
  }
  co_return ToEngines(api, head, std::move(target));
}

void Serve(const Api& shared, std::shared_ptr<Exchange> exchange) {
  shared.scope.Spawn(ServeExchange(shared, std::move(exchange)));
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
        return "This node is not a swarm manager. Ask a manager, or have a manager promote this "
               "node with \"docker node promote\".";
      default:
        return "This manager is starting: try again in a moment.";
    }
  };
  return {Code::kUnavailable, words()};
}

}  // namespace swarm::dockerapi
