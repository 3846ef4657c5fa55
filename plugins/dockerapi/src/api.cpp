#include "api.h"

#include <charconv>
#include <exception>
#include <initializer_list>

#include "machine.h"

namespace swarm::dockerapi {
namespace {

// What lies between, or nothing if the path is another one.
std::optional<std::string> Match(const Route& route, const Request& request) {
  const std::string_view path = request.path;
  const bool method =
      request.method == route.method || (request.method == "HEAD" && route.method == "GET");
  const std::size_t fixed = route.before.size() + route.after.size();
  if (!method || path.size() < fixed) return std::nullopt;
  if (!path.starts_with(route.before) || !path.ends_with(route.after)) return std::nullopt;
  const std::string_view between = path.substr(route.before.size(), path.size() - fixed);
  const bool has_object = route.before.size() > 1 && route.before.ends_with('/');
  if (between.empty() == has_object) return std::nullopt;
  return std::string(between);
}

const Route* Find(const Request& request, bool pooled, std::string* object) {
  const Routes none;
  for (const auto* routes :
       {pooled ? &kContainerRoutes : &none, pooled ? &kImageRoutes : &none, &kSystemRoutes,
        &kSwarmRoutes, &kNodeRoutes, &kLogRoutes, &kServiceRoutes, &kTaskRoutes, &kSecretRoutes,
        &kNetworkRoutes, &kVolumeRoutes, &kEventRoutes}) {
    for (const Route& route : *routes) {
      if (auto found = Match(route, request)) {
        *object = *std::move(found);
        return &route;
      }
    }
  }
  return nullptr;
}

// Replies if `begin` fails or throws; otherwise that is up to `begin`.
void ReplyOnError(Exchange& exchange, Function<Status()> begin) {
  Status status;
  try {
    status = begin();
  } catch (const std::exception& exception) {
    status = {Code::kInternal, std::string(kInternalError) + exception.what()};
  }
  if (!status.ok()) exchange.Reply(Complete(ErrorAnswer(status)));
}

}  // namespace

void Api::Close() {
  manager.Close();
  registries->Close();
  engines->Close();
  for (Workers* pool : {&workers, &engine_workers, &patient_workers}) pool->Stop();
}

void Respond(Exchange& exchange, Function<Result<Answer>()> answer) {
  ReplyOnError(exchange, [&]() -> Status {
    SWARM_ASSIGN_OR_RETURN(Answer given, answer());
    exchange.Reply(Complete(std::move(given)));
    return Status::Ok();
  });
}

void Serve(Api& api, const std::shared_ptr<Exchange>& exchange) {
  const Request& request = exchange->request();
  std::string object;
  const Route* route = Find(request, IsForEngines(request) && api.engines->pooled(), &object);
  if (route == nullptr) {
    const char* why = IsForEngines(request)
                          ? "this manager has no engine for containers and images. Set engine of "
                            "the plugin dockerapi, and restart it, or add engines with "
                            "`swarmctl engine add`"
                          : "page not found";
    return exchange->Reply(Complete(ErrorAnswer({Code::kNotFound, why})));
  }
  auto work = [&api, exchange, route, object = std::move(object)] {
    if (route->stream != nullptr) {
      return ReplyOnError(*exchange, [&] { return route->stream(api, exchange, object); });
    }
    Respond(*exchange, [&] { return route->answer(api, exchange->request(), object); });
  };
  switch (route->waits) {
    case Waits::kForNothing:
      return work();
    case Waits::kForManager:
      return api.workers.Post(std::move(work));
    case Waits::kForEngines:
      return api.engine_workers.Post(std::move(work));
    case Waits::kLong:
      return api.patient_workers.Post(std::move(work));
  }
}

Result<std::uint64_t> VersionOf(const Request& request) {
  const std::string_view text = request.Query("version");
  std::uint64_t version = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), version);
  if (text.empty() || error != std::errc() || end != text.data() + text.size()) {
    return Status(Code::kInvalidArgument, "invalid version '" + std::string(text) + "'");
  }
  return version;
}

}  // namespace swarm::dockerapi
