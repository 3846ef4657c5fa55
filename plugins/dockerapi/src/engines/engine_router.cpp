// Decides which engines get a request, before its body has arrived.
#include <algorithm>
#include <array>
#include <utility>

#include "engines/engines.h"
#include "engines/fan_out.h"
#include "engines/finder.h"
#include "responses.h"

namespace swarm::dockerapi {
namespace {

RouteTarget ToEngine(const Engine& engine) {
  RouteTarget out;
  out.engines = {{engine.name(), engine.endpoint()}};
  return out;
}

// The engine gets the container's ID, because it does not know names with an engine prefix, such as
// "db7/web".
Async<Result<RouteTarget>> TargetForContainer(Engines& engines, const Request& request) {
  const bool commits = request.path == "/commit";
  ObjectPath path;
  if (commits) {
    path.object = request.Query("container");
  } else {
    path = SplitPath(request, "/containers/");
    if (path.action.empty() && request.method != "DELETE") co_return RouteTarget();
  }
  SWARM_CO_ASSIGN_OR_RETURN(const Located found,
                            co_await Locate(engines, EngineObject::kContainer, path.object));
  Request by_id = request;
  if (commits) {
    by_id.query.erase("container");
    by_id.query.emplace("container", found.id);
  } else {
    by_id.path = "/containers/" + found.id + path.action;
  }
  RouteTarget out = ToEngine(*found.engine);
  out.target = EscapedTarget(by_id);
  co_return out;
}

// Chooses the first engine that has all images of the request.
Async<Result<RouteTarget>> TargetForImages(Engines& engines, const Request& request) {
  std::vector<std::string> names;
  if (request.path == "/images/get") {
    const auto [begin, end] = request.query.equal_range("names");
    for (auto one = begin; one != end; ++one) names.push_back(one->second);
  } else if (const auto [name, action] = SplitPath(request, "/images/");
             action == "/history" || action == "/get" || action == "/push" || action == "/json") {
    names.push_back(name);
  }
  if (names.empty()) co_return RouteTarget();
  std::vector<EnginePtr> candidates = engines.Ready();
  for (const std::string& name : names) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto found,
                              co_await LocateAll(engines, EngineObject::kImage, name));
    std::erase_if(candidates, [&found](const EnginePtr& engine) {
      return std::ranges::find(found, engine, &Located::engine) == found.end();
    });
  }
  if (!candidates.empty()) co_return ToEngine(*candidates.front());
  co_return Status(Code::kNotFound, "No such image: no engine has all of them");
}

Async<Result<RouteTarget>> TargetForAll(Engines& engines) {
  const Request info = MakeRequest("GET", "/info");
  const EngineReplies replies = co_await FanOut(engines, info);
  RouteTarget out;
  for (const auto& [engine, reply] : replies) {
    if (reply.ok()) out.engines.push_back({engines.NameOf(*engine), engine->endpoint()});
  }
  const std::string note = UnresponsiveNote(engines, replies);
  if (out.engines.empty()) co_return Status(Code::kUnavailable, "no engine answers" + note);
  if (!note.empty()) out.note = "not on all engines" + note;
  co_return out;
}

}  // namespace

bool IsForEngines(const Request& request) {
  constexpr std::array kPrefixes = {"/containers/", "/images/", "/exec/",   "/build",     "/commit",
                                    "/session",     "/grpc",    "/plugins", "/system/df", "/auth"};
  const std::string& path = request.path;
  if (path.starts_with("/networks/")) {
    return request.method == "POST" &&
           (path.ends_with("/connect") || path.ends_with("/disconnect"));
  }
  return std::ranges::any_of(kPrefixes,
                             [&path](const char* prefix) { return path.starts_with(prefix); });
}

Async<RouteTarget> Engines::TargetFor(const Request& request) {
  RouteTarget out;
  if (pooled()) {
    auto target = co_await TargetInPool(request);
    if (target.ok()) co_return *std::move(target);
    out.refusal = WithApiHeaders(ErrorResponse(target.status()));
  } else if (own_) {
    out = ToEngine(*own_);
  }
  co_return out;
}

Async<Result<RouteTarget>> Engines::TargetInPool(const Request& request) {
  const std::string& path = request.path;
  if (path.starts_with("/containers/") || path == "/commit") {
    co_return co_await TargetForContainer(*this, request);
  }
  if (path.starts_with("/exec/")) {
    const std::string id = SplitPath(request, "/exec/").object;
    SWARM_CO_ASSIGN_OR_RETURN(const Located found, co_await Locate(*this, EngineObject::kExec, id));
    co_return ToEngine(*found.engine);
  }
  if (path == "/images/create" || path == "/images/load") co_return co_await TargetForAll(*this);
  if (path == "/build" || path == "/build/cancel" || path == "/images/search" ||
      path.starts_with("/session") || path.starts_with("/grpc")) {
    co_return co_await TargetForBuild();
  }
  if (path.starts_with("/images/")) co_return co_await TargetForImages(*this, request);
  if (!path.starts_with("/plugins/")) co_return RouteTarget();
  // Answer a GET with NotFound, so that `docker inspect` goes on to try other kinds of object.
  co_return Status(request.method == "GET" ? Code::kNotFound : Code::kUnimplemented,
                   "plugins belong to one engine: ask it at its own address");
}

// Chooses the engine with the fewest containers, and keeps it for as long as it answers.
Async<Result<RouteTarget>> Engines::TargetForBuild() {
  const auto is_builder = [this](const EnginePtr& engine) {
    return engine->address() == builder_ && !engine->unresponsive();
  };
  std::vector<EnginePtr> ready = Ready();
  if (std::ranges::none_of(ready, is_builder)) {
    const Request info = MakeRequest("GET", "/info");
    const EngineReplies replies = co_await FanOut(*this, info);
    ready.clear();
    for (const auto& [engine, reply] : replies) {
      if (reply.ok()) ready.push_back(engine);
    }
    if (ready.empty()) {
      co_return Status(Code::kUnavailable, "no engine answers" + UnresponsiveNote(*this, replies));
    }
  }
  // A build and its session arrive concurrently, so the other request may have chosen meanwhile.
  auto chosen = std::ranges::find_if(ready, is_builder);
  if (chosen == ready.end()) {
    chosen = std::ranges::min_element(ready, std::less(), [](const EnginePtr& engine) {
      return AmountIn(engine->info(), "Containers");
    });
  }
  builder_ = (*chosen)->address();
  co_return ToEngine(**chosen);
}

}  // namespace swarm::dockerapi
