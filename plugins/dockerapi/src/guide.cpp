#include "guide.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <set>
#include <utility>

#include "machine.h"
#include "survey.h"

namespace swarm::dockerapi {
namespace {

constexpr std::string_view kContainers = "/containers/";
constexpr std::string_view kImages = "/images/";
constexpr std::string_view kExecs = "/exec/";

Destination Refused(const Status& why) {
  Destination out;
  out.refusal = Complete(ErrorAnswer(why));
  return out;
}

Destination To(const Engine& engine, std::string target = "") {
  Destination out;
  out.engines = {{engine.name(), engine.way()}};
  out.target = std::move(target);
  return out;
}

// Of "/containers/db7/web/attach/ws": "db7/web" and "/attach/ws".
std::pair<std::string, std::string> Split(const Request& request, std::string_view before) {
  std::string object = request.path.substr(before.size());
  if (request.method == "DELETE") return {object, ""};
  const std::string_view socket = "/attach/ws";
  const std::size_t end =
      object.ends_with(socket) ? object.size() - socket.size() : object.rfind('/');
  if (end == object.npos) return {object, ""};
  return {object.substr(0, end), object.substr(end)};
}

// The path as far as it is needed to name what was asked for.
struct Asked {
  explicit Asked(const Request& request)
      : method(request.method), path(request.path), query(request.query) {}
  std::string TargetFor(std::string new_path) const {
    Request out;
    out.path = std::move(new_path);
    out.query = query;
    return Target(out);
  }
  std::string method;
  std::string path;
  decltype(Request::query) query;
};

}  // namespace

Guide GuideToOwn(std::optional<Way> own) {
  return
      [own = std::move(own)](const Request& request, const std::function<void(Destination)>& go) {
        Destination to;
        if (own && IsForEngines(request)) to.engines = {{"", *own}};
        go(std::move(to));
      };
}

void PoolGuide::Show(const Request& request, std::function<void(Destination)> go) {
  if (!IsForEngines(request)) return go({});
  const std::string& path = request.path;
  if (!engines_.pooled()) {
    const EnginePtr own = engines_.own();
    return go(own ? To(*own) : Destination());
  }
  if (path.starts_with(kContainers)) return ToContainer(request, std::move(go));
  if (path.starts_with(kImages)) return ToImage(request, std::move(go));
  if (path.starts_with(kExecs)) return ToExec(request, std::move(go));
  if (path == "/commit") return ToContainer(request, std::move(go));
  const bool builds = path == "/build" || path == "/build/cancel" || path.starts_with("/session") ||
                      path.starts_with("/grpc");
  if (builds) return ToBuilder(std::move(go));
  if (path.starts_with("/plugins/")) {
    // Clients that look for something of any kind go on after NotFound.
    return go(Refused({request.method == "GET" ? Code::kNotFound : Code::kUnimplemented,
                       "plugins belong to one engine: ask it at its own address"}));
  }
  go({});
}

void PoolGuide::ToContainer(const Request& request, Go go) {
  const bool commits = request.path == "/commit";
  const auto [name, what] =
      commits ? std::pair(std::string(request.Query("container")), std::string("/commit"))
              : Split(request, kContainers);
  // What is about all of them, or is answered with more than the engine knows.
  const bool is_list = what.empty() && request.method != "DELETE";
  if (is_list || what == "/json" || what == "/rename") return go({});
  FindOne(engines_, Thing::kContainer, name,
          [asked = Asked(request), commits, what = what,
           go = std::move(go)](Result<Found> found) mutable {
            if (!found.ok()) return go(Refused(found.status()));
            if (!commits)
              return go(
                  To(*found->engine, asked.TargetFor(std::string(kContainers) + found->id + what)));
            asked.query.erase("container");
            asked.query.emplace("container", found->id);
            go(To(*found->engine, asked.TargetFor(asked.path)));
          });
}

void PoolGuide::ToExec(const Request& request, Go go) {
  FindOne(engines_, Thing::kExec, Split(request, kExecs).first,
          [go = std::move(go)](Result<Found> found) {
            go(found.ok() ? To(*found->engine) : Refused(found.status()));
          });
}

void PoolGuide::ToImage(const Request& request, Go go) {
  const std::string& path = request.path;
  if (path == "/images/create" || path == "/images/load") return ToEach(std::move(go));
  if (path == "/images/search") return ToBuilder(std::move(go));
  std::vector<std::string> names;
  if (path == "/images/get") {
    const auto [begin, end] = request.query.equal_range("names");
    for (auto one = begin; one != end; ++one) names.push_back(one->second);
  } else {
    const auto [name, what] = Split(request, kImages);
    if (what == "/history" || what == "/get" || what == "/push" || what == "/json") {
      names.push_back(name);
    }
  }
  if (names.empty()) return go({});
  // The first engine that has them all.
  struct Search {
    std::mutex mutex;
    std::size_t missing;
    std::optional<std::set<std::string>> having;  // addresses
    Status refusal;
  };
  const auto search = std::make_shared<Search>();
  search->missing = names.size();
  for (const std::string& name : names) {
    FindAll(engines_, Thing::kImage, name, [search, go](Result<std::vector<Found>> found) {
      std::set<std::string> now;
      EnginePtr first;
      std::unique_lock lock(search->mutex);
      if (!found.ok()) {
        search->refusal = found.status();
      } else {
        for (const Found& one : *found) {
          const std::string& address = one.engine->address();
          if (search->having && !search->having->contains(address)) continue;
          if (!first) first = one.engine;
          now.insert(address);
        }
        search->having = std::move(now);
      }
      if (--search->missing > 0) return;
      lock.unlock();
      if (!search->refusal.ok()) return go(Refused(search->refusal));
      if (first) return go(To(*first));
      go(Refused({Code::kNotFound, "No such image: no engine has all of them"}));
    });
  }
}

void PoolGuide::ToBuilder(Go go) {
  const std::vector<EnginePtr> ready = engines_.Ready();
  std::string builder;
  {
    const std::lock_guard lock(mutex_);
    builder = builder_;
  }
  for (const EnginePtr& engine : ready) {
    if (engine->address() == builder && !engine->silent()) return go(To(*engine));
  }
  AskAll(
      ready, [](const Engine&) { return engine::Request::Get("/info"); }, {},
      [this, go = std::move(go)](const std::vector<Said>& all) {
        EnginePtr best;
        double fewest = std::numeric_limits<double>::max();
        for (const Said& said : all) {
          if (!said.reply.ok()) continue;
          const Json* count = FindField(*said.engine->info(), "Containers");
          const double containers =
              count != nullptr && count->is_number() ? count->get<double>() : 0;
          if (containers >= fewest) continue;
          fewest = containers;
          best = said.engine;
        }
        if (!best) return go(Refused({Code::kUnavailable, "no engine answers"}));
        {
          const std::lock_guard lock(mutex_);
          builder_ = best->address();
        }
        go(To(*best));
      });
}

void PoolGuide::ToEach(Go go) {
  AskAll(
      engines_.Ready(), [](const Engine&) { return engine::Request::Get("/info"); }, {},
      [this, go = std::move(go)](const std::vector<Said>& all) {
        Destination to;
        for (const Said& said : all) {
          if (said.reply.ok()) {
            to.engines.push_back({engines_.NameOf(*said.engine), said.engine->way()});
          }
        }
        if (to.engines.empty()) return go(Refused({Code::kUnavailable, "no engine answers"}));
        const std::string silence = Silence(engines_, all);
        if (!silence.empty()) to.note = "not on all engines" + silence;
        go(std::move(to));
      });
}

}  // namespace swarm::dockerapi
