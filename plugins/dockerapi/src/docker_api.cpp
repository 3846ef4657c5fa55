#include "docker_api.h"

#include <utility>

namespace swarm::dockerapi {
namespace {

RegistryOptions RegistriesIn(const Settings& settings) {
  return {{.plain_http = settings.GetStringList("plain_http"), .mirrors = {}},
          settings.GetString("registry_ca")};
}

}  // namespace

Result<std::unique_ptr<DockerApi>> DockerApi::Create(InstanceContext& context) {
  Gateway* gateway = FindGateway(context);
  auto channel = gateway != nullptr ? gateway->OpenChannel() : nullptr;
  if (!channel) {
    return Status(Code::kFailedPrecondition, "there is no node around this plugin");
  }
  SWARM_ASSIGN_OR_RETURN(Reception * reception, context.Require<Reception>());
  Engines::Options options{std::nullopt, context.node().node_id, nullptr, context.logger()};
  SWARM_ASSIGN_OR_RETURN(options.own, WayToOwn(context.settings().GetString("engine")));
  for (void* pool : context.FindAll(EnginePool::kRole)) {
    options.pool = static_cast<EnginePool*>(pool);
  }
  SWARM_ASSIGN_OR_RETURN(auto engines, Engines::Open(context.runtime(), std::move(options)));
  return std::make_unique<DockerApi>(context, *reception, std::move(channel), std::move(engines));
}

DockerApi::DockerApi(InstanceContext& context, Reception& reception,
                     std::shared_ptr<Channel> channel, std::unique_ptr<Engines> engines)
    : reception_(reception),
      api_(context.runtime(), std::move(channel), context.node(), std::move(engines),
           std::make_unique<Registries>(context.runtime(), RegistriesIn(context.settings()))),
      guide_(*api_.engines) {}

DockerApi::~DockerApi() = default;

void DockerApi::Start(Function<void(Status)> done) noexcept {
  reception_.SetManager(
      [this](const std::shared_ptr<Exchange>& exchange) { Serve(api_, exchange); },
      [this](const Request& request, std::function<void(Destination)> go) {
        guide_.Show(request, std::move(go));
      });
  done(Status::Ok());
}

void DockerApi::Stop(Function<void()> done) noexcept {
  reception_.SetManager(nullptr, nullptr);
  api_.Close();
  done();
}

}  // namespace swarm::dockerapi
