#include "swarm/registries.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "api.h"
#include "base/encoding.h"
#include "base/json.h"
#include "http/bound.h"
#include "images/stored_image.h"
#include "json_message.h"
#include "registry/transport.h"
#include "swarm/bind.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kRegistryTimeout = std::chrono::seconds(5);
constexpr std::size_t kConnectionsPerRegistry = 32;

auto ToLoop(const std::weak_ptr<Loop>& loop) {
  return [loop](auto done) { return Bind(loop, loop, std::move(done)); };
}

std::unique_ptr<http::Transport> RegistryTransport(Runtime& runtime,
                                                   const std::weak_ptr<Loop>& loop,
                                                   const Logger& logger,
                                                   const RegistryOptions& options,
                                                   std::unique_ptr<http::Transport> transport) {
  if (!transport) {
    transport = registry::MakeTransport(
        runtime, kRegistryTimeout,
        registry::ReadAuthorities(runtime.files(), options.authorities, logger) +
            registry::AuthoritiesOf(options.node),
        kConnectionsPerRegistry);
  }
  return http::Bound(std::move(transport), ToLoop(loop));
}

// Fails for an image that was loaded into the cluster. The client then gets no digest and keeps the
// tag, so its service runs the loaded image and not the registry's image of that name. A local
// lookup is enough, because every manager has all loaded images.
Status CheckIsNotLoaded(Api& api, const std::string& name) {
  if (api.images == nullptr || !api.manager.active() || !IsTagName(name)) return Status::Ok();
  const auto image = FindStoredImage(api, name);
  if (!image.ok() || !image->by_name || !image->rows.front().loaded) return Status::Ok();
  return {Code::kNotFound,
          "image " + name + " was loaded into the cluster, so no registry is asked for it"};
}

// Docker's client calls this before it creates a service, and restricts the service's placement to
// the returned platforms.
AsyncResponse InspectDistribution(Api& api, const Call& call) {
  SWARM_CO_RETURN_IF_ERROR(CheckIsNotLoaded(api, call.object));
  const std::string auth(call.request.Header("x-registry-auth"));
  SWARM_CO_ASSIGN_OR_RETURN(const auto image, co_await api.registries.Describe(call.object, auth));
  Json out;
  out["Descriptor"]["mediaType"] = image.media_type;
  out["Descriptor"]["digest"] = image.digest;
  out["Descriptor"]["size"] = image.size;
  out["Platforms"] = Json::array();
  for (const registry::Platform& platform : image.platforms) {
    Json& entry = out["Platforms"].emplace_back();
    entry["architecture"] = platform.architecture;
    entry["os"] = platform.os;
    if (!platform.variant.empty()) entry["variant"] = platform.variant;
  }
  co_return JsonResponse(base::WriteJson(out));
}

AsyncResponse LogInAtRegistry(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  const auto login = registry::ParseServiceLogin(base::EncodeBase64(base::WriteJson(body)));
  if (!login.ok()) co_return Status(Code::kInvalidArgument, "the login cannot be read");
  const std::string server = TextIn(body, "serveraddress");
  SWARM_CO_RETURN_IF_ERROR(co_await api.registries.CheckLogin(server, *login));
  co_return JsonResponse(R"({"Status":"Login Succeeded","IdentityToken":""})");
}

}  // namespace

Routes RegistryRoutes() {
  static constexpr Route kRoutes[] = {
      {"GET", "/distribution/{}/json", InspectDistribution, Needs::kAnyNode},
      {"POST", "/auth", LogInAtRegistry, Needs::kAnyNode}};
  return kRoutes;
}

Registries::Registries(Runtime& runtime, const std::shared_ptr<Loop>& loop, const Logger& logger,
                       const RegistryOptions& options, std::unique_ptr<http::Transport> transport)
    : client_(RegistryTransport(runtime, loop, logger, options, std::move(transport)),
              runtime.clock(),
              registry::WithNodeSettings({options.plain_http, {}}, options.node, ToLoop(loop))) {}

Async<Result<registry::Description>> Registries::Describe(std::string image, std::string auth) {
  SWARM_CO_ASSIGN_OR_RETURN(auto reference, registry::ParseReference(image));
  SWARM_CO_ASSIGN_OR_RETURN(auto login,
                            registry::ParseServiceLogin(registry::LoginFor(auth, image)));
  Future<Result<registry::Description>> answer;
  client_.Describe(std::move(reference), std::move(login), answer.Callback());
  Result<registry::Description> description = co_await answer;
  co_return description;
}

Async<std::string> Registries::Pin(std::string image, std::string before, std::string auth) {
  if (image.empty() || image == before || image.find('@') != image.npos) co_return image;
  const Result<registry::Description> described = co_await Describe(image, std::move(auth));
  if (described.ok()) co_return registry::WithDigest(image, described->digest);
  if (registry::WithDigest(image, "") == registry::WithDigest(before, "")) co_return before;
  co_return image;
}

Async<Status> Registries::CheckLogin(std::string server, registry::Login login) {
  if (const std::size_t scheme = server.find("://"); scheme != server.npos) {
    server.erase(0, scheme + 3);
  }
  server.erase(std::min(server.find('/'), server.size()));
  if (server.empty() || server == "index.docker.io") server = registry::kDockerHub;
  Future<Status> answer;
  client_.Check(std::move(server), std::move(login), answer.Callback());
  const Status taken = co_await answer;
  co_return taken;
}

}  // namespace swarm::dockerapi
