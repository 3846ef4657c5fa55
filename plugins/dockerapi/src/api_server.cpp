#include "api_server.h"

#include <chrono>
#include <cstdint>
#include <future>
#include <utility>

#include "attach/attachments.h"
#include "engines/engines.h"
#include "filters.h"
#include "rights/client.h"
#include "rights/records.h"
#include "tasks/exec.h"

namespace swarm::dockerapi {
namespace {

Async<Status> RouteToEngines(const Api& api, const Request& head,
                             std::function<void(http::Route)> go) {
  http::Route route = co_await RouteByHead(api, head);
  go(std::move(route));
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
  out->execs_ = std::make_unique<Execs>(runtime);
  const auto attachments_of = [&](Engines& engines, NodeTasks& tasks, const std::string& folder) {
    return std::make_unique<Attachments>(Attachments::Parts{out->scope_, runtime, options.logger,
                                                            engines, out->manager_, tasks, folder});
  };
  const auto api_of = [&](Engines& engines, Attachments& attachments) {
    return std::make_unique<Api>(Api{out->scope_, runtime.clock(), options.logger,
                                     options.membership, *out->node_, out->manager_, engines,
                                     *out->registries_, attachments, *out->execs_, options.policy,
                                     options.recorder});
  };
  SWARM_ASSIGN_OR_RETURN(out->no_engines_,
                         Engines::Create(runtime, out->scope_, "", options.logger));
  out->no_tasks_ = std::make_unique<NodeTasks>();
  out->no_attachments_ = attachments_of(*out->no_engines_, *out->no_tasks_, "");
  out->without_engines_ = api_of(*out->no_engines_, *out->no_attachments_);
  out->attachments_ = attachments_of(*out->engines_, options.tasks, options.state_dir);
  out->api_ = api_of(*out->engines_, *out->attachments_);
  out->api_->images = out->without_engines_->images = options.images;
  out->api_->without_engines = out->without_engines_.get();
  out->api_->own = {options.own, false, options.images};
  if (options.admits_viewers) out->without_engines_->own = {options.own, true, options.images};
  out->api_->aside = [&runtime, &loop = out->blocking_loop_]() -> Loop& {
    if (!loop) loop = runtime.NewLoop("docker-aside", LoopKind::kBlocking);
    return *loop;
  };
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
  if (const Client* client = ClientOf(head); client != nullptr && !client->refusal.ok()) {
    const Response refusal = WithApiHeaders(ErrorResponse(client->refusal));
    if (head.path != "/_ping") RecordRequest(api_->recorder, client->caller, head, refusal);
    return go({.refusal = refusal});
  }
  // Check the filters here, because the request may go to an engine without being parsed.
  const Status filters = Filters::CheckNotBlank(head.Query("filters"));
  if (!filters.ok()) return go({.refusal = WithApiHeaders(ErrorResponse(filters))});
  missed_starts_.Apply(&head, api_->clock.Now());
  if (!IsForEngines(head)) return go({});
  scope_.loop()->Post([this, &head, go = std::move(go)]() mutable {
    scope_.Spawn(RouteToEngines(*api_, head, std::move(go)));
  });
}

void ApiServer::Start() {
  RunOnLoop([this] { attachments_->Start(); });
}

void ApiServer::AttachManager(std::shared_ptr<Channel> channel, NodeInfo self, EnginePool* pool,
                              const Store* store) {
  RunOnLoop([&] {
    engines_->SetPool(pool, self.node_id);
    manager_.Attach(std::move(channel), std::move(self), store);
  });
}

void ApiServer::DetachManager() {
  RunOnLoop([this] {
    engines_->SetPool(nullptr, "");
    manager_.Detach();
  });
}

void ApiServer::Stop() {
  // Close on the loop, so that a route whose call has just completed (/swarm/leave) still replies.
  RunOnLoop([this] { scope_.Close(); });
  stopped_ = true;
  scope_.loop()->Stop();
  if (blocking_loop_) blocking_loop_->Stop();
  execs_.reset();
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
