#include "api.h"

#include <charconv>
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

}  // namespace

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
  if (route->stream != nullptr) {
    const Status begun = route->stream(api, exchange, object);
    if (!begun.ok()) exchange->Reply(Complete(ErrorAnswer(begun)));
    return;
  }
  const auto reply = [&api, exchange, route, object] {
    auto answer = route->answer(api, exchange->request(), object);
    exchange->Reply(Complete(answer.ok() ? *std::move(answer) : ErrorAnswer(answer.status())));
  };
  route->takes_long ? api.patient_workers.Post(reply) : reply();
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
