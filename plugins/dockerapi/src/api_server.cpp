#include "api_server.h"

#include <chrono>
#include <cstdint>
#include <future>
#include <utility>

#include "attach/attachments.h"
#include "engines/engines.h"
#include "filters.h"

namespace swarm::dockerapi {
namespace {

Async<Status> RouteToEngines(Api& api, const Request& head, std::function<void(http::Route)> go) {
  RouteTarget target;
  std::string object;
  if (FindRoute(api, head, &object) == nullptr) target = co_await api.engines.TargetFor(head);
  go(ToRoute(std::move(target)));
  co_return Status::Ok();
}

}  // namespace

Result<std::unique_ptr<ApiServer>> ApiServer::Create(Options options) {
  std::unique_ptr<ApiServer> out(new ApiServer(options));
  Runtime& runtime = options.runtime;
  SWARM_ASSIGN_OR_RETURN(out->engines_,
                         Engines::Create(runtime, out->scope_, options.engine, options.logger));
  out->registries_ =
      std::make_unique<Registries>(runtime, out->scope_.loop(), options.logger, options.registries,
                                   std::move(options.registry_transport));
  out->attachments_ = std::make_unique<Attachments>(
      Attachments::Parts{out->scope_, runtime, options.logger, *out->engines_, out->manager_,
                         options.tasks, options.state_dir});
  out->api_ = std::make_unique<Api>(Api{out->scope_, runtime.clock(), options.logger,
                                        options.membership, *out->node_, out->manager_,
                                        *out->engines_, *out->registries_, *out->attachments_});
  out->api_->stop_accepting = [server = &out->http_] { server->StopAccepting(); };
  return out;
}

// The loop has a thread of its own, because writing a long list takes milliseconds.
ApiServer::ApiServer(const Options& options)
    : node_(options.node),
      scope_(options.runtime.NewLoop("docker-routes", LoopKind::kBlocking), options.logger),
      http_(options.runtime, HttpOptions(options.logger)) {}

ApiServer::~ApiServer() { Stop(); }

http::ServerOptions ApiServer::HttpOptions(const Logger& logger) {
  http::ServerOptions options;
  options.name = "dockerapi";
  options.log_name = "Docker's API";
  options.handler = [this](std::shared_ptr<Exchange> exchange) {
    scope_.loop()->Post(
        [this, exchange = std::move(exchange)]() mutable { Serve(*api_, std::move(exchange)); });
  };
  options.router = [this](Request& head, std::function<void(http::Route)> go) {
    RouteRequest(head, std::move(go));
  };
  options.error_response = [](int status, const std::string& message) {
    return ErrorResponse(status, message);
  };
  options.limits = {.clients = 4096,
                    .count_only_idle_clients = true,
                    .streams = SIZE_MAX,
                    .header = 64 << 10,
                    .body = 4 << 20,
                    .idle = std::chrono::minutes(10),
                    .request = std::chrono::seconds(30),
                    .response = std::chrono::minutes(2),
                    .piece = std::nullopt};
  options.logger = logger;
  return options;
}

void ApiServer::RouteRequest(Request& head, std::function<void(http::Route)> go) {
  StripApiVersion(&head);
  // This is checked here because the request may go to an engine unread.
  const Status filters = Filters::CheckNotBlank(head.Query("filters"));
  if (!filters.ok()) return go({.refusal = WithApiHeaders(ErrorResponse(filters))});
  if (!IsForEngines(head)) return go({});
  scope_.loop()->Post([this, &head, go = std::move(go)]() mutable {
    scope_.Spawn(RouteToEngines(*api_, head, std::move(go)));
  });
}

void ApiServer::Start() {
  RunOnLoop([this] { attachments_->Start(); });
}

void ApiServer::AttachManager(std::shared_ptr<Channel> channel, NodeInfo self, EnginePool* pool) {
  RunOnLoop([&] {
    engines_->SetPool(pool, self.node_id);
    manager_.Attach(std::move(channel), std::move(self));
  });
}

void ApiServer::DetachManager() {
  RunOnLoop([this] {
    engines_->SetPool(nullptr, "");
    manager_.Detach();
  });
}

void ApiServer::Stop() {
  // A route that the node has answered just now, such as /swarm/leave, still replies before this.
  RunOnLoop([this] { scope_.Close(); });
  stopped_ = true;
  scope_.loop()->Stop();
  attachments_.reset();
  registries_.reset();
  engines_.reset();
  manager_.Detach();
  http_.Stop();
}

void ApiServer::RunOnLoop(Function<void()> fn) {
  if (stopped_) return;
  const auto done = std::make_shared<std::promise<void>>();
  const std::future<void> ran = done->get_future();
  scope_.loop()->Post([&fn, done] {
    fn();
    done->set_value();
  });
  ran.wait();
}

}  // namespace swarm::dockerapi
