#include "page_server.h"

#include <utility>

#include "assets.h"
#include "base/host_port.h"
#include "pki/certificate.h"
#include "responses.h"
#include "swarm/gateway.h"

namespace swarm::webview {
namespace {

// This port is next to the cluster's other ports, in a range that services seldom publish.
constexpr const char* kDefaultAddress = "127.0.0.1:4246";

std::string AddressOf(const InstanceContext& context) {
  const std::string& setting = context.settings().GetString("listen");
  return setting == "auto" ? kDefaultAddress : setting;
}

std::shared_ptr<const http::ClientIdentity> IdentifyClient(const http::TlsClient& client) {
  if (!client.certified) return nullptr;
  auto identity = std::make_shared<CertifiedClient>();
  if (const auto parsed = pki::ParseCertificates(client.certificate);
      parsed.ok() && !parsed->empty()) {
    identity->common_name = parsed->front().subject().common_name;
  }
  return identity;
}

const char* StandingName(Standing standing) {
  switch (standing) {
    case Standing::kOutside:
      return "outside";
    case Standing::kLocked:
      return "locked";
    case Standing::kWorker:
      return "worker";
    default:
      return "starting";
  }
}

http::Response FileResponse(const http::ServerRequest& request) {
  for (const Asset& asset : Assets()) {
    if (request.path == asset.path || (request.path == "/" && asset.path == "/index.html")) {
      return WithHeaders({200, std::string(asset.content), std::string(asset.type)});
    }
  }
  return WithHeaders({404, "there is no such page\n"});
}

}  // namespace

Result<std::unique_ptr<PageServer>> PageServer::Create(InstanceContext& context) {
  return std::make_unique<PageServer>(context);
}

PageServer::PageServer(InstanceContext& context)
    : context_(context),
      address_is_explicit_(context.settings().GetString("listen") != "auto"),
      address_(AddressOf(context)),
      url_(Status(
          Code::kFailedPrecondition,
          "the web view is off\nhint: set `listen` for the webview plugin, and restart swarmd")) {
  if (Gateway* gateway = FindGateway(context)) membership_ = gateway->membership();
}

void PageServer::Start(Function<void(Status)> done) noexcept {
  // A failure to listen is an error only on a manager (see Webview::Attach). So workers can share a
  // manager's configuration file without having its TLS key.
  if (const Status listening = Listen(); !listening.ok())
    context_.logger().Warn("the web view cannot listen", {{"error", listening.message()}});
  done(Status::Ok());
}

void PageServer::Stop(Function<void()> done) noexcept {
  if (server_) server_->Stop();
  done();
}

Status PageServer::Listen() {
  if (address_.empty() || url_.ok()) return Status::Ok();
  const Settings& settings = context_.settings();
  http::ServerTls tls{settings.GetString("tls_certificate"), settings.GetString("tls_key"),
                      settings.GetString("tls_ca")};
  if (tls.certificate.empty() && !http::IsLoopback(address_)) {
    return {
        Code::kInvalidArgument,
        "listen: " + address_ + " is not a loopback address, so the web view needs TLS" +
            "\nhint: set tls_certificate and tls_key, or listen on a loopback address such as " +
            kDefaultAddress};
  }
  if (!tls.authority.empty()) tls.identify = IdentifyClient;
  const bool first_try = !server_;
  if (first_try) {
    server_ = std::make_unique<http::Server>(
        context_.runtime(),
        http::ServerOptions{.name = "webview-http",
                            .handler = [this](const ExchangePtr& exchange) { Serve(exchange); },
                            .logger = context_.logger()});
  }
  const Result<std::string> bound = server_->Listen(address_, tls);
  if (bound.ok()) {
    url_ = (tls.certificate.empty() ? "http://" : "https://") + *bound;
    return Status::Ok();
  }
  if (address_is_explicit_ || bound.status().code() != Code::kUnavailable) return bound.status();
  url_ = Status(
      Code::kFailedPrecondition,
      "this node has no web view: " + bound.status().message() +
          "\nhint: set `listen` of the webview plugin to a free address, and restart swarmd");
  if (first_try) context_.logger().Warn(url_.status().message());
  return Status::Ok();
}

void PageServer::SetHandler(Handler handler) {
  const std::lock_guard lock(mutex_);
  handler_.swap(handler);
}

void PageServer::Serve(const ExchangePtr& exchange) {
  const http::ServerRequest& request = exchange->request();
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (!request.path.starts_with("/api/")) {
    return exchange->Reply(reads ? FileResponse(request)
                                 : WithHeaders({404, "there is no such page\n"}));
  }
  // Guards against CSRF: a browser sends its client certificate for requests from any site, but
  // sends this content type only for the page's own requests.
  const bool is_read_or_json =
      reads || request.Header("content-type").starts_with("application/json");
  if (!is_read_or_json || http::IsCrossSite(request)) {
    return exchange->Reply(ErrorResponse(403, "requests from other sites are not allowed"));
  }
  std::unique_lock lock(mutex_);
  const Handler handler = handler_;
  lock.unlock();
  if (handler) return handler(exchange);
  exchange->Reply(NotAManagerResponse(request));
}

http::Response PageServer::NotAManagerResponse(const http::ServerRequest& request) const {
  const Membership::Now now = membership_ != nullptr ? membership_->Look() : Membership::Now();
  Json managers = Json::array();
  // This response needs no login, so it lists the managers' addresses only for requests from this
  // machine.
  if (http::IsLoopback(address_) && http::IsLoopback(request.Header("host"))) {
    for (const auto& [id, address] : now.managers) managers.push_back(base::HostOf(address));
  }
  return JsonResponse(
      503, {{"error", "this node is not a manager\nhint: run `swarmctl web` on a manager"},
            {"standing", membership_ != nullptr ? StandingName(now.standing) : "unknown"},
            {"managers", std::move(managers)}});
}

}  // namespace swarm::webview
