#include "webview.h"

#include <absl/cleanup/cleanup.h>
#include <openssl/crypto.h>

#include <optional>
#include <utility>

#include "actions.h"
#include "base/strings.h"
#include "reports.h"
#include "rollback_plan.h"
#include "swarm/gateway.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/webview.calls.h"
#include "token.h"

namespace swarm::webview {
namespace {

// The parts of a path such as "/services/ID/history". Missing parts are empty.
struct ObjectPath {
  explicit ObjectPath(const std::string& path) {
    std::vector<std::string> parts = base::Split(path, '/');
    if (parts.size() > 4) return;
    parts.resize(4);
    kind = parts[1];
    id = parts[2];
    part = parts[3];
  }

  std::string kind;
  std::string id;
  std::string part;
};

// Returns the object as JSON, or Json::value_t::discarded if the path names nothing that the caller
// may see.
Json ReadObject(const Snapshot& cluster, const ObjectPath& path) {
  if (path.kind == "services") {
    const auto service = FindService(cluster, path.id);
    if (service && path.part.empty()) return Describe(cluster, *service);
    if (service && path.part == "definition") return Definition(cluster, *service);
  } else if (path.kind == "tasks" && path.part.empty()) {
    if (const TaskPtr task = FindTask(cluster, path.id)) return Describe(cluster, *task);
  } else if (path.kind == "nodes" && path.part.empty()) {
    if (const auto node = cluster.view.Get<pb::Node>(path.id)) return Describe(cluster, *node);
  }
  return Json::value_t::discarded;
}

// Returns the ID of the only service whose health the request needs. Returns "" if the request
// needs no service's health, and nullopt if it needs the health of all services.
std::optional<std::string> ServiceToJudge(const http::ServerRequest& request,
                                          const std::string& path) {
  if (path == "/overview" || path == "/stacks" || path == "/services") return std::nullopt;
  const ObjectPath object(path);
  return object.kind == "services" ? object.id : std::string(request.Query("service"));
}

// Returns whether the request has a non-blank `service` parameter, or else the parameter `other`.
bool NamesServiceOr(const http::ServerRequest& request, const char* other) {
  return !base::Trim(request.Query(request.query.contains("service") ? "service" : other)).empty();
}

Async<Status> ReplyWith(Async<Result<Json>> work, ExchangePtr exchange) {
  Result<Json> result = Status(Code::kUnavailable, "this manager is stopping");
  // This also runs if the coroutine is destroyed.
  const absl::Cleanup reply = [&] {
    exchange->Reply(result.ok() ? JsonResponse(200, *result) : ErrorResponse(result.status()));
  };
  result = co_await work;
  co_return Status::Ok();
}

}  // namespace

Result<std::unique_ptr<Webview>> Webview::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(PageServer * server, context.Require<PageServer>());
  SWARM_ASSIGN_OR_RETURN(Store * store, context.Require<Store>());
  SWARM_ASSIGN_OR_RETURN(Consensus * consensus, context.Require<Consensus>());
  Gateway* gateway = FindGateway(context);
  auto channel = gateway != nullptr ? gateway->OpenChannel() : nullptr;
  if (!channel) return Status(Code::kFailedPrecondition, "this plugin can only run inside swarmd");
  return std::make_unique<Webview>(context, *server, *store, *consensus, std::move(channel));
}

Webview::Webview(InstanceContext& context, PageServer& server, Store& store, Consensus& consensus,
                 std::shared_ptr<Channel> channel)
    : context_(context),
      server_(server),
      store_(store),
      consensus_(consensus),
      store_handle_(std::make_shared<StoreHandle>(store)),
      channel_(std::move(channel)),
      // Use a blocking loop: the first request for a service sorts its tasks, which would hold up a
      // shared loop.
      loop_(context.runtime().NewLoop("webview", LoopKind::kBlocking)),
      scope_(loop_, context.logger()),
      monitor_(task_counts::FindMonitor(context, store)),
      live_(store, context.runtime().clock(), *loop_),
      volumes_(scope_),
      terminals_(context.runtime().NewRandom(), *loop_),
      failed_logins_(context.Find<audit::Recorder>(), *loop_) {}

Webview::~Webview() {
  Stop([] {});
}

void Webview::Start(Function<void(Status)> done) noexcept { done(Attach()); }

Status Webview::Attach() {
  SWARM_RETURN_IF_ERROR(server_.Listen());
  if (server_.url().ok()) {
    SWARM_ASSIGN_OR_RETURN(token_, ReadToken(context_));
    grants_ = context_.Find<access::Authenticator>();
    // A stopped loop drops posted callbacks, so they never use a destroyed `this`.
    server_.SetHandler([this, loop = loop_](const ExchangePtr& exchange) {
      loop->Post([this, exchange] { Answer(exchange); });
    });
    context_.logger().Info("the web view is available", {{"url", *server_.url()}});
  }
  return RegisterLink();
}

Status Webview::RegisterLink() {
  auto serve = [url = server_.url(), token = token_](const CallContextPtr&, const auto&,
                                                     UnaryReply reply) {
    if (!url.ok()) return reply(url.status());
    swarmd::v1::GetLinkResponse response;
    response.set_url(*url);
    response.set_token(token);
    reply(Payload::Of(std::move(response)));
  };
  SWARM_ASSIGN_OR_RETURN(
      link_, RegisterMethod(context_.router(), swarmd::v1::WebView::kGetLink, std::move(serve)));
  return Status::Ok();
}

void Webview::Stop(Function<void()> done) noexcept {
  if (!std::exchange(stopped_, true)) {
    link_.reset();
    server_.SetHandler(nullptr);
    loop_->Stop();
    scope_.Close();
    monitor_.reset();
    live_.Close();
    volumes_.Close();
    failed_logins_.Flush();
    store_handle_->Close();
    // This ends all calls, and with them the responses that wait for them.
    channel_.reset();
  }
  done();
}

Result<access::Caller> Webview::Authenticate(const http::ServerRequest& request) const {
  using Kind = access::Caller::Kind;
  if (request.certified) {
    const auto* client = dynamic_cast<const CertifiedClient*>(request.identity.get());
    return access::Caller{Kind::kCertificate, client != nullptr ? client->common_name : "",
                          request.address, "", access::Role::kAdmin};
  }
  constexpr std::string_view kScheme = "Bearer ";
  const std::string_view header = request.Header("authorization");
  const std::string_view token = header.starts_with(kScheme) ? header.substr(kScheme.size()) : "";
  if (token.size() == token_.size() &&
      CRYPTO_memcmp(token.data(), token_.data(), token_.size()) == 0) {
    return access::Caller{Kind::kWebToken, "", request.address, "", access::Role::kAdmin};
  }
  if (token.empty() || grants_ == nullptr) {
    return Status(Code::kUnauthenticated, "the token is wrong");
  }
  SWARM_ASSIGN_OR_RETURN(access::Caller caller, grants_->FromToken(token));
  caller.address = request.address;
  return caller;
}

void Webview::Answer(const ExchangePtr& exchange) {
  const http::ServerRequest& request = exchange->request();
  const Result<access::Caller> caller = Authenticate(request);
  if (!caller.ok()) {
    // A page that was just opened sends no token, which is not a failed login.
    if (caller.status().code() == Code::kUnauthenticated &&
        !request.Header("authorization").empty()) {
      failed_logins_.Add(request.address, caller.status().message());
    }
    return exchange->Reply(ErrorResponse(caller.status()));
  }
  const std::string path = request.path.substr(std::string_view("/api").size());
  // The state of a service depends on the notices about its volumes.
  if (request.method == "GET" &&
      (path == "/overview" || path == "/stacks" || path.starts_with("/services"))) {
    return volumes_.RefreshNotices(
        *channel_, [this, exchange, caller, path] { Show(exchange, *caller, path); });
  }
  if (request.method == "GET") return Show(exchange, *caller, path);
  if (request.method == "POST") return Change(exchange, *caller, path);
  exchange->Reply(ErrorResponse(405, "use GET or POST"));
}

void Webview::Change(const ExchangePtr& exchange, const access::Caller& caller,
                     const std::string& path) {
  const ObjectPath object(path);
  if (object.kind == "terminals") return terminals_.Input(caller, object.id, exchange);
  context_.logger().Info("a user requested an action in the web view",
                         {{"action", path}, {"user", caller.Text()}, {"from", caller.address}});
  if (object.kind == "tasks" && object.part == "exec") {
    return terminals_.Open(*access::ChannelAs(channel_, caller), caller, object.id, exchange);
  }
  scope_.Spawn(ReplyWith(RunAction({*channel_, caller}, path, exchange->request().body), exchange));
}

void Webview::Show(const ExchangePtr& exchange, const access::Caller& caller,
                   const std::string& path) {
  const http::ServerRequest& request = exchange->request();
  const Result<Range> range = RangeOf(request);
  if (!range.ok()) return exchange->Reply(ErrorResponse(range.status()));
  if (path == "/changes") return live_.Listen(exchange, caller, grants_);
  if (path == "/domains") return ReportDomains(*access::ChannelAs(channel_, caller), exchange);
  if (path == "/rollback-plan") {
    auto preview = PreviewRollback({*channel_, caller}, store_, std::string(request.Query("stack")),
                                   std::string(request.Query("release")));
    return scope_.Spawn(ReplyWith(std::move(preview), exchange));
  }
  if (path == "/backups") return ReportBackups(*access::ChannelAs(channel_, caller), exchange);
  if (path == "/problems") return ReportProblems(*access::ChannelAs(channel_, caller), exchange);
  if (path == "/usage") return ReportUsage(*access::ChannelAs(channel_, caller), exchange);
  if (path == "/volumes") {
    return volumes_.List(
        channel_, caller, [exchange, range](const Status& status, const VolumeParts& parts) {
          if (!status.ok()) return exchange->Reply(ErrorResponse(status));
          const http::ServerRequest& asked = exchange->request();
          exchange->Reply(JsonResponse(
              200, Volumes(parts, asked.Query("service"), asked.Query("node"), *range)));
        });
  }

  // A stopped loop drops posted callbacks, so they never use a destroyed `this`.
  monitor_->WhenCounted([this, loop = loop_, exchange, caller, path, range = *range,
                         only = ServiceToJudge(request, path)](const task_counts::Tally& tally,
                                                               const View& view, WallTime now) {
    loop->Post(
        [this, exchange, caller, path, range, census = Census::Take(tally, view, now, only)] {
          ShowWithCensus(exchange, caller, path, range, census);
        });
  });
}

void Webview::ShowWithCensus(const ExchangePtr& exchange, const access::Caller& caller,
                             const std::string& path, const Range& range, const Census& census) {
  const http::ServerRequest& request = exchange->request();
  const ViewPtr view = store_.Read();
  const Snapshot cluster{
      *view, census, caller, consensus_.Leader(), consensus_.Members(), &volumes_.notices()};
  const auto reply = [&exchange](const Json& json) {
    exchange->Reply(json.is_discarded() ? ErrorResponse(404, "there is no such object")
                                        : JsonResponse(200, json));
  };
  if (path == "/overview") {
    Json overview = Overview(cluster);
    overview["manager"] = context_.node().hostname;
    return reply(overview);
  }
  if (path == "/stacks") return reply(Stacks(cluster, range));
  if (path == "/services") return reply(Services(cluster, request.Query("stack"), range));
  if (path == "/nodes") return reply(Nodes(cluster, range));
  if (path == "/networks") return reply(Networks(cluster, range));
  if (path == "/tasks") {
    if (!NamesServiceOr(request, "node")) {
      return exchange->Reply(ErrorResponse(400, "name a service or a node"));
    }
    if (!request.query.contains("service"))
      return reply(TasksOfNode(cluster, std::string(request.Query("node")), range));
    const auto service = FindService(cluster, std::string(request.Query("service")));
    const OrderedTasks none;
    return reply(TasksOfService(cluster, service ? live_.TasksOf(service->id()) : none, range));
  }
  if (path == "/logs") {
    if (!NamesServiceOr(request, "task")) {
      return exchange->Reply(ErrorResponse(400, "name a service or a task"));
    }
    return FollowLogs(*access::ChannelAs(channel_, caller), store_handle_, cluster, exchange);
  }
  if (path == "/releases")
    return ReportReleases(*access::ChannelAs(channel_, caller), *view, exchange);
  const ObjectPath object(path);
  if (object.kind == "services" && object.part == "history" && FindService(cluster, object.id)) {
    return ReportHistory(*access::ChannelAs(channel_, caller), object.id, *view, exchange);
  }
  reply(ReadObject(cluster, object));
}

}  // namespace swarm::webview
